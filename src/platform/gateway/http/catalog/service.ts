/** The HTTP gateway's record of one service, and the error that explains why a service is down. */
import { NitroError } from '../../../../../base/index.ts'
import type { ExitStatus, InstanceId, Release, Report, DesiredState } from '../../../runner/codec.ts'
import type { Instance } from '../../../service/gateway.ts'

/** A report without its lines of output, which callers never get. */
export type InstanceReport = Omit<Report, 'lines'> & InstanceId

/** Immutable: any change replaces the whole record. */
export interface KnownService {
  readonly namespace: string
  readonly name: string
  readonly kind: Release['kind']
  /** The desired state, with its key's create revision. Undefined for an app that no runner manages. */
  readonly wanted: (DesiredState & { readonly revision: number }) | undefined
  readonly reports: readonly InstanceReport[]
  /** Entries of the registry. */
  readonly instances: readonly Instance[]
  /** Instances that are ready and listen on `PORT`. */
  readonly listening: readonly InstanceReport[]
  /**
   * Listening instances whose reports expired with their runner's lease, and the monotonic time of that. They may still
   * be running.
   */
  readonly lapsed: readonly { readonly report: InstanceReport; readonly atMs: number }[]
}

/** Whether the service has an instance that accepts requests. */
export function isServed(service: KnownService | undefined): boolean {
  return service !== undefined && (service.kind === 'port' ? service.listening : service.instances).length > 0
}

/** The error for a service of which no instance takes requests. */
export function outageOf({ name, kind, wanted, reports }: KnownService, wallMs: number): NitroError {
  if (kind === 'worker') {
    return new NitroError('EndpointNotFound', `${name} is a worker, which takes no calls`, {
      details: { service: name },
    })
  }
  const ready = reports.filter(({ state }) => state === 'ready').length
  const count = typeof wanted?.instances === 'number' ? wanted.instances : reports.length
  const isStopped = wanted?.running === false || wanted?.instances === 0
  const why = isStopped ? 'it was stopped' : `${ready} of ${count} ready: ${reasonOf(kind, reports, wallMs)}`
  return new NitroError('Unavailable', `${name} is down, ${why}`, { executed: 'no', details: { service: name, ready } })
}

/** The most informative state comes first. */
const states: readonly Report['state'][] = [
  'ready',
  'crashing',
  'unbuilt',
  'starting',
  'installing',
  'waiting',
  'ending',
]

function reasonOf(kind: Release['kind'], reports: readonly InstanceReport[], wallMs: number): string {
  const [report] = states.flatMap((state) => reports.filter((one) => one.state === state))
  if (report === undefined) return 'no host runs it'
  const { state, last, since, release } = report
  if (state === 'ready') return kind === 'port' ? 'none can be reached' : 'none offers a service of this name'
  if (report.isHung === true) return `hung for ${timeText(wallMs - since)}`
  if (state === 'unbuilt') return `release ${release} could not be installed`
  if (last !== undefined && (state === 'crashing' || state === 'starting')) {
    return `${endText(last)}, ${timeText(wallMs - last.at)} ago`
  }
  return `${state === 'waiting' ? 'waiting for its lock' : state} for ${timeText(wallMs - since)}`
}

function endText({ code, signal }: ExitStatus): string {
  return signal ?? (code === null ? 'it ended' : `exit code ${code}`)
}

function timeText(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 120) return `${seconds} s`
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`
}
