/// <reference types="node" preserve="true" />
/** The entry point `nitrostate/monitoring`. It gives an embedded node the metrics and health checks of a server. */
export { type FrameworkReply, type MonitoringHandler, monitoringHandler } from './handler.ts'
export { type MetricsRegistry, type PrometheusMetrics, type PrometheusOptions, prometheusMetrics } from './metrics.ts'
