/** The settings that a server with `--services` only passes on to its gateway. */
import {
  invalid,
  parseAddress,
  readCount,
  readList,
  readText,
  readTimeout,
  type GivenSettings,
} from './setting-values.ts'

/** Each is the flag of `nitrostate gateway http` that has its name without `services`. */
export interface ServerGatewayOptions {
  readonly servicesCertDir?: string | undefined
  readonly servicesCallerRate?: string | undefined
  readonly servicesCallerBurst?: number | undefined
  readonly servicesCallerConnections?: number | undefined
  readonly servicesCallerProxies?: readonly string[] | undefined
  readonly servicesCallerExempt?: readonly string[] | undefined
  readonly servicesCallerIpv6Prefix?: number | undefined
  /** In milliseconds. */
  readonly servicesSiteTimeout?: number | undefined
  readonly servicesMetricsListen?: string | undefined
}

/** Checks the types of the values; the gateway's own rules are not known here. Throws `InvalidArgument`. */
export function readGatewayOptions(given: GivenSettings): ServerGatewayOptions {
  const options = {
    servicesCertDir: readText(given.servicesCertDir),
    servicesCallerRate: readText(given.servicesCallerRate),
    servicesCallerBurst: readCount(given.servicesCallerBurst, 1e9),
    servicesCallerConnections: readCount(given.servicesCallerConnections, 1e9),
    servicesCallerProxies: readList(given.servicesCallerProxies),
    servicesCallerExempt: readList(given.servicesCallerExempt),
    servicesCallerIpv6Prefix: readCount(given.servicesCallerIpv6Prefix, 1e9),
    servicesSiteTimeout: readTimeout(given.servicesSiteTimeout),
    servicesMetricsListen: readText(given.servicesMetricsListen),
  }
  const metrics = given.servicesMetricsListen
  if (metrics !== undefined) parseAddress(options.servicesMetricsListen ?? '', metrics.origin)
  const [, stray] = Object.entries(given).find(([name, value]) => name in options && value !== undefined) ?? []
  if (stray === undefined || given.services !== undefined) return options
  throw invalid(stray, 'only a server with --services has a gateway')
}
