/**
 * The Prometheus metrics of the HTTP gateway, and the handler of their port. Labels hold only names of existing
 * services, statuses and error codes, so callers cannot create new series at will.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import { metricTable } from '../../../../base/index.ts'
import type { MetricName, NitroError } from '../../../../base/index.ts'
import { judgePage } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import type { ServiceId } from '../../runner/codec.ts'
import { headerOf, pathAndQuery, statusOf } from '../../service/gateway.ts'

/** The upper bounds of the duration histogram, in seconds. */
export const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10]
const serviceLabels = ['namespace', 'service']
const unknown: ServiceId = { namespace: '', name: '' }
/** Scrapers may reach this machine by any host name. */
const pages: PageRules = { allowOrigin: new Set(), hosts: 'any' }

interface Definition {
  readonly name: string
  readonly help: string
  readonly labelNames: string[]
  readonly registers: Registry[]
}

interface OpenCounts {
  readonly connections: () => number
  readonly links: () => number
}

export class GatewayMetrics {
  private readonly registry = new Registry()
  private readonly requests = new Counter(this.define('nitrostate_gateway_requests_total', ...serviceLabels, 'status'))
  private readonly calls = new Counter(this.define('nitrostate_gateway_calls_total', ...serviceLabels, 'outcome'))
  private readonly results = new Counter(
    this.define('nitrostate_gateway_call_results_total', ...serviceLabels, 'status'),
  )
  private readonly links = new Counter(this.define('nitrostate_gateway_links_total', 'outcome'))
  private readonly refusals = new Counter(this.define('nitrostate_gateway_limited_total', 'limit'))
  private readonly durations = new Histogram({
    ...this.define('nitrostate_gateway_request_duration_seconds', ...serviceLabels),
    buckets,
  })

  constructor(open: OpenCounts) {
    this.addGauge('nitrostate_gateway_connections', open.connections)
    this.addGauge('nitrostate_gateway_links', open.links)
  }

  private define(name: MetricName, ...labelNames: string[]): Definition {
    return { name, help: metricTable[name][1], labelNames, registers: [this.registry] }
  }

  private addGauge(name: MetricName, read: () => number): void {
    const gauge: Gauge = new Gauge({ ...this.define(name), collect: () => gauge.set(read()) })
  }

  answered({ namespace, name: service }: ServiceId = unknown, status: number, tookMs: number): void {
    this.requests.inc({ namespace, service, status })
    this.durations.observe({ namespace, service }, tookMs / 1000)
  }

  /** Returns, for each service of a namespace, how many requests fell into each of `buckets` and beyond the last. */
  async bucketCounts(namespace: string): Promise<ReadonlyMap<string, readonly number[]>> {
    const byService = new Map<string, number[]>()
    for (const { labels, value } of (await this.durations.get()).values) {
      if (labels['namespace'] !== namespace || labels['le'] === undefined) continue
      const service = String(labels['service'])
      const counts = byService.get(service) ?? []
      // The buckets of Prometheus are cumulative.
      counts.push(value - counts.reduce((sum, count) => sum + count, 0))
      byService.set(service, counts)
    }
    return byService
  }

  /** `outcome` is `ok`, or the code of an error. */
  called(namespace: string, service: string, outcome: string): void {
    this.calls.inc({ namespace, service, outcome })
  }

  /** Counts the result of a call. The status of its response does not tell it: gRPC and streams fail with 200. */
  ended(namespace: string, service: string, error: NitroError | undefined): void {
    this.results.inc({ namespace, service, status: error === undefined ? 200 : statusOf(error).status })
  }

  /** Counts a page's request for a link. `outcome` is `ok`, or the code of an error. */
  linked(outcome: string): void {
    this.links.inc({ outcome })
  }

  /** Counts a request or a connection that was refused because its caller is over this limit. */
  limited(limit: string): void {
    this.refusals.inc({ limit })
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
