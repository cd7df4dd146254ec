/**
 * Checks the results of calls and queries to deployed WebAssembly modules against the log. The comparison waits for the
 * end of the run, because a response may arrive before its entry is fully applied.
 */
import { tooManyIterations } from './probe.ts'
import type { ProbeResult } from './probe.ts'
import type { Picture, Property } from '../../checkers/checker.ts'
import type { ModuleLog, Reports } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** A call or a query. */
export interface Request {
  readonly name: string
  readonly method: 'read' | 'add' | 'put' | 'lease' | 'revoke' | 'loop'
  readonly args: { readonly id: number; readonly key?: string; readonly n?: number }
  readonly isQuery: boolean
  /** The editions whose deploys had returned when the request began; empty for a query that may be stale. */
  readonly after: readonly number[]
}

/** If the method itself has failed, `code` is the module's own error code. */
interface Refusal {
  readonly code: string
  readonly mayHaveRun: boolean
}

const cleanState = { global: 0, zero: 0, fill: 0 } as const
const canonicalNan = 0x7fc0_0000

/** If a request must fail, returns the property that requires this and the allowed error codes. */
function expectedFailure({ args: { n = 1 }, isQuery, method }: Request): readonly [Property, ...string[]] | undefined {
  if (isQuery && method !== 'read') return ['queries of modules change nothing', 'ReadOnly']
  if (method === 'revoke') return ['modules keep to their folder', 'PermissionDenied', 'LeaseNotFound']
  if (method === 'loop' && (n === 0 || n >= tooManyIterations)) return ['modules compute alike', 'OutOfFuel']
  return undefined
}

const described = ({ args, isQuery, method, name }: Request): string =>
  `${isQuery ? 'query' : 'call'} ${args.id} (${name}.${method})`

export class ModuleResultChecker implements Picture {
  private readonly log: ModuleLog
  private readonly report: Reports
  private readonly exempt: Exempt
  private readonly waiting: (() => void)[] = []

  constructor(log: ModuleLog, report: Reports, exempt: Exempt) {
    this.log = log
    this.report = report
    this.exempt = exempt
  }

  /** Records that the method itself has failed. */
  failedWith(request: Request, code: string): void {
    if (expectedFailure(request)?.includes(code) !== true)
      this.report('modules compute alike', `${described(request)} has failed with ${code}`)
    this.got(request, { code, mayHaveRun: false })
  }

  got(request: Request, outcome: { readonly found: ProbeResult } | Refusal): void {
    const what = described(request)
    const { newest } = this.log
    if ('code' in outcome) {
      this.waiting.push(() => this.refused(request, outcome, newest))
      return
    }
    const { found } = outcome
    const [broken, code] = expectedFailure(request) ?? []
    if (broken !== undefined) this.report(broken, `${what} has succeeded, and not failed with ${code}`)
    for (const place of Object.keys(cleanState) as (keyof typeof cleanState)[])
      if (found[place] !== cleanState[place]) this.report('modules begin afresh', `${what} finds a leftover: ${place}`)
    if (found.nan !== canonicalNan)
      this.report('modules compute alike', `${what} sees the NaN ${found.nan.toString(16)}`)
    this.waiting.push(() => this.answered(request, found))
  }

  finished(): void {
    for (const verify of this.waiting.splice(0)) verify()
  }

  /** The revision of the last deploy that had returned before a request. */
  private lastDeployRevision({ after, name }: Request): number {
    const changes = this.log.changesOf(name)
    return Math.max(0, ...after.map((edition) => changes.find((one) => one.edition === edition)?.revision ?? 0))
  }

  private answered(request: Request, { count, edition, revision, time }: ProbeResult): void {
    const { log, report } = this
    const { args, isQuery, name } = request
    // A run that checks only safety may end before any node has finished the entry.
    if (revision > log.revision) return void this.exempt('modules count each call once: no node has finished the entry')
    const what = `${described(request)} at revision ${revision}`
    const before = isQuery ? revision : revision - 1
    const due = log.inForce(name, before, time)
    if (edition !== due?.edition)
      report('the version in force answers', `${what} got edition ${edition}, not ${due?.edition}`)
    else if (due.revision < this.lastDeployRevision(request))
      report('the version in force answers', `${what} got edition ${edition} after a later deploy had returned`)
    const calls = log.countAt(name, before)
    if (count !== calls) report('modules count each call once', `${what} finds ${count} of ${calls} calls`)
    if (isQuery) return
    const counted = log.counted.get(args.id)
    if (counted?.revision !== revision || counted.time !== time)
      report('modules count each call once', `${what} is not there in the log`)
    else if (counted.others.join() !== (args.key === undefined ? '' : `${name}/${args.key}`))
      report('modules keep to their folder', `${what} has changed ${JSON.stringify(counted.others)}`)
  }

  private refused(request: Request, { code, mayHaveRun }: Refusal, newest: number): void {
    const { log, report } = this
    const what = `${described(request)} has ended with ${code}`
    if (!mayHaveRun && log.counted.has(request.args.id))
      report('modules count each call once', `${what}, but has counted`)
    if (code !== 'UnknownProgram') return
    const floor = this.lastDeployRevision(request)
    if (
      floor > 0 &&
      !log
        .changesOf(request.name)
        .some((one) => one.revision > floor && one.revision <= newest && one.edition === undefined)
    )
      report('the version in force answers', `${what} after a deploy had returned`)
  }
}
