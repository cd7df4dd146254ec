/** The metrics of a gateway, and their own port. Labels name only services that exist, so callers can't add any. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'
import { metricTable } from '../../../base/index.ts'
import type { MetricName } from '../../../base/index.ts'
import { judgePage } from '../../../net/index.ts'
import type { PageRules } from '../../../net/index.ts'
import type { ServicePlace } from '../../runner/codec.ts'
import { headerOf, pathAndQuery } from '../../service/gateway.ts'

const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10]
const unknown: ServicePlace = { namespace: '', name: '' }
/** Collectors call by any name that their network gives to the machine. */
const pages: PageRules = { allowOrigin: new Set(), hosts: 'any' }

export class GatewayMetrics {
  private readonly registry = new Registry()
  private readonly requests: Counter
  private readonly durations: Histogram
  private readonly calls: Counter

  constructor(connections: () => number) {
    const row = (name: MetricName, ...labelNames: string[]) => ({
      ...{ name, help: metricTable[name][1], labelNames, registers: [this.registry] },
    })
    this.requests = new Counter(row('nitrostate_gateway_requests_total', 'namespace', 'service', 'status'))
    this.durations = new Histogram({
      ...row('nitrostate_gateway_request_duration_seconds', 'namespace', 'service'),
      buckets,
    })
    this.calls = new Counter(row('nitrostate_gateway_calls_total', 'namespace', 'service', 'outcome'))
    new Gauge({
      ...row('nitrostate_gateway_connections'),
      collect() {
        this.set(connections())
      },
    })
    collectDefaultMetrics({ register: this.registry })
  }

  answered({ namespace, name: service }: ServicePlace = unknown, status: number, tookMs: number): void {
    this.requests.inc({ namespace, service, status })
    this.durations.observe({ namespace, service }, tookMs / 1000)
  }

  /** `outcome` is `ok`, or the code of an error. */
  called(namespace: string, service: string, outcome: string): void {
    this.calls.inc({ namespace, service, outcome })
  }

  /** Answers the requests of the port for metrics. */
  readonly http = (request: IncomingMessage, response: ServerResponse): void => {
    const verdict = judgePage(pages, { header: (name) => headerOf(request, name), isEncrypted: false })
    request.resume()
    if (!verdict.passes) response.writeHead(403).end('web pages do not get metrics\n')
    else if (pathAndQuery(request.url ?? '/').path !== '/metrics')
      response.writeHead(404).end('there is only /metrics\n')
    else {
      this.registry.metrics().then(
        (text) => response.writeHead(200, { 'content-type': this.registry.contentType }).end(text),
        () => response.writeHead(500).end(),
      )
    }
  }
}
