/**
 * Serves the dashboard's `/v1/logs` and `/v1/stats`: queries the runners for a service's output and resource usage. The
 * runners are not reachable through ordinary calls.
 */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { NitroError, asNitroError } from '../../../../../base/index.ts'
import type { DashboardLogs, DashboardSilence, DashboardStats } from '../../../../api/index.ts'
import { fetchLogs, fetchStats } from '../../../runner/client.ts'
import type { RunnerClient, RunnerFailure } from '../../../runner/client.ts'
import { logsKey, logsDenied } from '../../../runner/codec.ts'
import type { LogsQuery, ServiceId } from '../../../runner/codec.ts'
import { headerOf, pathAndQuery, tokenOf } from '../../../service/gateway.ts'
import { withLoginHint } from '../catalog/callers.ts'
import { isName } from '../catalog/namespace.ts'
import type { GatewayPorts } from '../catalog/ports.ts'
import { Relays } from '../sites/relays.ts'
import { remoteAddressOf } from './remote-address.ts'

const timeoutMs = 3_000
const defaultTail = 100
const tailMax = 1_000
/** Limits concurrent queries, because each buffers a batch of lines from every runner. */
const queriesMax = 64
const refusals: ReadonlySet<string> = new Set(['PermissionDenied', 'UserEmpty', 'InvalidAuthToken'])

export class RunnerProxy {
  private readonly ports: GatewayPorts
  private readonly relays: Relays
  private readonly ending: AbortSignal
  private queries = 0

  /** Aborting `ending` stops all log streams. */
  constructor(ports: GatewayPorts, ending: AbortSignal) {
    this.ports = ports
    this.ending = ending
    this.relays = new Relays(ports)
  }

  /** Rejects with the error to send to the caller. */
  async answer(what: 'logs' | 'stats', request: IncomingMessage, response: ServerResponse): Promise<void> {
    const query = new URLSearchParams(pathAndQuery(request.url ?? '').query)
    const place = { namespace: nameIn(query, 'namespace'), name: nameIn(query, 'name') }
    // A HEAD response has no body, so it would follow the log forever without sending anything.
    if (request.method === 'HEAD') query.delete('follow')
    if (this.queries >= queriesMax) {
      throw new NitroError('Overloaded', `the gateway already forwards ${queriesMax} queries to runners`)
    }
    this.queries++
    try {
      if (remoteAddressOf(request, false).isPublic) await this.requireAuthEnabled(place)
      const token = tokenOf(headerOf(request, 'authorization'))
      await this.mustBeReader(token, place)
      const asker = await this.clientFor(token)
      await (what === 'logs' ? this.logs(asker, questionOf(place, query), response) : stats(asker, place, response))
    } catch (error) {
      throw withLoginHint(asNitroError(error))
    } finally {
      this.queries--
    }
  }

  /**
   * Refuses remote callers while authentication is disabled, as members do for links. The anonymous user may read logs
   * only in that state, which is how it is detected.
   */
  private async requireAuthEnabled(place: ServiceId): Promise<void> {
    if (!(await this.ports.client.auth.allows('', 'read', logsKey(place), { timeoutMs }))) return
    throw new NitroError('PermissionDenied', 'the dashboard serves other machines only while permissions are in force')
  }

  /**
   * Checks read access here too, because a runner that is down cannot refuse. Otherwise any caller could learn of the
   * outage and wait for the runner forever.
   */
  private async mustBeReader(token: string | undefined, place: ServiceId): Promise<void> {
    const { auth, identity } = this.ports.client
    const anonymousUser = identity === undefined ? '' : 'public'
    const user = token === undefined ? anonymousUser : (await auth.who(token, { timeoutMs })).user
    if (!(await auth.allows(user, 'read', logsKey(place), { timeoutMs }))) throw logsDenied(user, place)
  }

  /**
   * The runners check permissions again, also while streaming. As for every call, they check the caller's token or
   * `public`, never the gateway's user.
   */
  private async clientFor(token: string | undefined): Promise<RunnerClient> {
    const { client } = this.ports
    const anonymousUser = client.identity === undefined ? {} : { 'nitrostate-user': 'public' }
    const headers = token === undefined ? anonymousUser : { authorization: `Bearer ${token}` }
    return { app: await this.relays.runners(timeoutMs), store: client.store, timeoutMs, headers }
  }

  private async logs(asker: RunnerClient, question: LogsQuery, response: ServerResponse): Promise<void> {
    const { clock, scheduler } = this.ports
    const stop = new AbortController()
    const { signal } = stop
    const end = (): void => stop.abort()
    if (response.destroyed || this.ending.aborted) end()
    response.once('close', end)
    this.ending.addEventListener('abort', end, { signal })
    const begin = (): void => {
      if (!response.headersSent) response.writeHead(200, logHeaders)
    }
    const send = (item: DashboardLogs): boolean => {
      begin()
      return response.write(`${JSON.stringify(item)}\n`)
    }
    const take = async (lines: Extract<DashboardLogs, { lines: unknown }>['lines']): Promise<void> => {
      if (!send({ lines })) await once(response, 'drain', { signal })
    }
    const silent = (one: RunnerFailure): void => void send({ silent: silenceOf(one) })
    // Heartbeats for a quiet service: proxies close idle responses, and the dashboard needs to know that the stream is
    // alive.
    const beat = (): void => {
      if (response.writableLength === 0) send({ lines: [] })
      timer = scheduler.after(heartbeatMs, beat)
    }
    let timer = scheduler.after(timeoutMs, beat)
    try {
      await fetchLogs({ ...asker, clock, scheduler, signal, take, silent }, question)
    } catch (thrown) {
      if (!response.headersSent && !signal.aborted) throw thrown
      const { code, message } = asNitroError(thrown)
      if (!signal.aborted) send({ error: { code, message } })
    } finally {
      timer.cancel()
      end()
    }
    begin()
    response.end()
  }

  close(): Promise<void> {
    return this.relays.close()
  }
}

const heartbeatMs = 15_000
const noStore = { 'cache-control': 'no-store' }
/** Without the last one, nginx holds lines back until its buffer is full. */
const logHeaders = { 'content-type': 'application/jsonl', ...noStore, 'x-accel-buffering': 'no' }

async function stats(asker: RunnerClient, place: ServiceId, response: ServerResponse): Promise<void> {
  const asked = await fetchStats(asker, place)
  const refusal = asked.silent.map(({ error }) => asNitroError(error)).find(({ code }) => refusals.has(code))
  if (refusal !== undefined) throw refusal
  const answer: DashboardStats = { stats: asked.stats, silent: asked.silent.map(silenceOf) }
  response.writeHead(200, { 'content-type': 'application/json', ...noStore }).end(`${JSON.stringify(answer)}\n`)
}

function silenceOf({ host, error }: RunnerFailure): DashboardSilence {
  const { code, message } = asNitroError(error)
  return { host, message: code === 'ServiceNotFound' ? 'its runner is gone' : message }
}

function nameIn(query: URLSearchParams, field: 'namespace' | 'name'): string {
  const name = query.get(field) ?? ''
  if (isName(name)) return name
  throw new NitroError(
    'InvalidArgument',
    `${field} is missing, or no name: ask as in ?namespace=default&name=helloworld`,
  )
}

function questionOf(place: ServiceId, query: URLSearchParams): LogsQuery {
  const count = (field: string, max = Number.MAX_SAFE_INTEGER): number | undefined => {
    const text = query.get(field)
    if (text === null) return undefined
    if (/^\d+$/.test(text) && Number(text) <= max) return Number(text)
    throw new NitroError('InvalidArgument', `${field} must be a whole number from 0 to ${max}`)
  }
  const [tail = defaultTail, since, instance] = [count('tail', tailMax), count('since'), count('instance')]
  return { ...place, tail, since, instance, follow: query.has('follow') && query.get('follow') !== 'false' }
}
