/// <reference types="node" preserve="true" />
/** The entry point `nitrostate/monitoring`. It gives an embedded node the metrics and health checks of a server. */
export { monitoringHandler, prometheusMetrics } from './index.ts'
// oxfmt-ignore
export type {
  FrameworkReply, MetricsRegistry, MonitoringHandler, PrometheusMetrics, PrometheusOptions,
} from './index.ts'
