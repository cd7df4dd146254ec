/// <reference types="node" preserve="true" />
/** Metrics and health checks, as other folders import them. Users get only what `public.ts` lists. */
export { type FrameworkReply, type MonitoringHandler, monitoringHandler } from './handler.ts'
export { type MetricsRegistry, type PrometheusMetrics, type PrometheusOptions, prometheusMetrics } from './metrics.ts'
