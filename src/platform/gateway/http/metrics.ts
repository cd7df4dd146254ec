/**
 * The metrics of a gateway in the text format of Prometheus, and their own port.
 * Labels are names of services that exist, statuses and codes: callers can't add any, and none needs escaping.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { metricTable } from '../../../../base/index.ts'
import type { MetricName } from '../../../../base/index.ts'
import { judgePage } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import type { ServicePlace } from '../../runner/codec.ts'
import { headerOf, pathAndQuery } from '../../service/gateway.ts'

export const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, Infinity]
const unknown: ServicePlace = { namespace: '', name: '' }
/** Collectors call by any name that their network gives to the machine. */
const pages: PageRules = { allowOrigin: new Set(), hosts: 'any' }

/** How many requests took at most each of `buckets` but longer than the one before. */
interface Durations {
  readonly counts: number[]
  seconds: number
}

interface OpenCounts {
  readonly connections: () => number
  readonly links: () => number
}

export class GatewayMetrics {
  private readonly open: OpenCounts
  /** All four by their labels, as they are written. */
  private readonly requests = new Map<string, number>()
  private readonly calls = new Map<string, number>()
  private readonly links = new Map<string, number>()
  private readonly durations = new Map<string, Durations>()

  constructor(open: OpenCounts) {
    this.open = open
  }

  answered({ namespace, name }: ServicePlace = unknown, status: number, tookMs: number): void {
    const labels = labelsOf(namespace, name)
    count(this.requests, `${labels},status="${status}"`)
    let durations = this.durations.get(labels)
    if (durations === undefined) {
      durations = { counts: [], seconds: 0 }
      this.durations.set(labels, durations)
    }
    const at = buckets.findIndex((seconds) => tookMs <= seconds * 1000)
    durations.counts[at] = (durations.counts[at] ?? 0) + 1
    durations.seconds += tookMs / 1000
  }

  /** How many requests for a service fell into each of `buckets`; undefined if there was none. */
  countsOf({ namespace, name }: ServicePlace): readonly number[] | undefined {
    const durations = this.durations.get(labelsOf(namespace, name))
    return durations && buckets.map((_, at) => durations.counts[at] ?? 0)
  }

  /** `outcome` is `ok`, or the code of an error. */
  called(namespace: string, service: string, outcome: string): void {
    count(this.calls, `${labelsOf(namespace, service)},outcome="${outcome}"`)
  }

  /** Counts a page's request for a link. `outcome` is `ok`, or the code of an error. */
  linked(outcome: string): void {
    count(this.links, `outcome="${outcome}"`)
  }

  private render(): string {
    const counted = (counts: ReadonlyMap<string, number>): string[] =>
      [...counts].map(([labels, sum]) => `{${labels}} ${sum}`)
    return [
      family('nitrostate_gateway_requests_total', counted(this.requests)),
      family('nitrostate_gateway_request_duration_seconds', [...this.durations].flatMap(histogram)),
      family('nitrostate_gateway_calls_total', counted(this.calls)),
      family('nitrostate_gateway_connections', [` ${this.open.connections()}`]),
      family('nitrostate_gateway_links_total', counted(this.links)),
      family('nitrostate_gateway_links', [` ${this.open.links()}`]),
    ].join('')
  }

  /** Answers the requests of the port for metrics. */
  readonly http = (request: IncomingMessage, response: ServerResponse): void => {
    const verdict = judgePage(pages, { header: (name) => headerOf(request, name), isEncrypted: false })
    request.resume()
    if (!verdict.passes) response.writeHead(403).end('web pages do not get metrics\n')
    else if (pathAndQuery(request.url ?? '/').path !== '/metrics')
      response.writeHead(404).end('there is only /metrics\n')
    else response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(this.render())
  }
}

const labelsOf = (namespace: string, service: string): string => `namespace="${namespace}",service="${service}"`

function count(counts: Map<string, number>, labels: string): void {
  counts.set(labels, (counts.get(labels) ?? 0) + 1)
}

/** `samples` are lines without the name at their beginning. */
function family(name: MetricName, samples: readonly string[]): string {
  const [kind, help] = metricTable[name]
  return `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${samples.map((one) => `${name}${one}\n`).join('')}`
}

function histogram([labels, { counts, seconds }]: readonly [string, Durations]): readonly string[] {
  let sum = 0
  const below = buckets.map((bound, at) => {
    sum += counts[at] ?? 0
    return `_bucket{${labels},le="${bound === Infinity ? '+Inf' : bound}"} ${sum}`
  })
  return [...below, `_sum{${labels}} ${seconds}`, `_count{${labels}} ${sum}`]
}
