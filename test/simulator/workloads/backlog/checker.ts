/** Compares the size of the state before and after each call of the program `backlog`, on every node, with the rules of quotas. */
import { flagNumbers } from '../../../../base/index.ts'
import { decodeResult } from '../../../../execution/index.ts'
import type { CallOutcome, Machine, MethodCall } from '../../../../execution/index.ts'
import type { Picture, Property } from '../../checkers/checker.ts'
import type { CoverageRow } from '../../coverage-table/rows.ts'
import { markedBacklog } from './program.ts'

export type Sizes = Readonly<Record<'bytes' | 'keys', number>>

export interface Findings {
  report(property: Property, what: string): void
  hit(row: CoverageRow): void
}

const quotas = [
  ['quotaBytes', 'bytes'],
  ['quotaKeys', 'keys'],
] as const

export class AllowanceChecker implements Picture {
  private readonly floors: Sizes
  private readonly findings: Findings
  private readonly machines = new Map<string, Machine>()
  /** The size before the call that runs. A call is never interleaved with another. */
  private before: Sizes = { bytes: 0, keys: 0 }

  constructor(floors: Sizes, findings: Findings) {
    this.floors = floors
    this.findings = findings
  }

  loaded(node: string, machine: Machine): void {
    this.machines.set(node, machine)
  }

  callBegan(node: string): void {
    const { bytes = 0, keys = 0 } = this.machines.get(node)?.space ?? {}
    this.before = { bytes, keys }
  }

  callEnded(node: string, call: MethodCall, { result }: CallOutcome): void {
    const machine = this.machines.get(node)
    if (machine === undefined || call.program !== markedBacklog.name) return
    const where = `${call.method} of version ${call.version} at index ${call.index} on ${node}`
    const isMarked = call.version === markedBacklog.version && call.method === 'work'
    const mayExceed = isMarked && machine.activation.flagOn(flagNumbers.safeDefaults)
    const decoded = decodeResult(result)
    if (decoded.ok) return this.accepted(where, machine, mayExceed)
    const { code, details } = decoded.error
    if (code === 'ProgramError')
      return this.findings.report('ranges see pending changes', `${where}: ${JSON.stringify(details)}`)
    if (code !== 'NoSpace' || !isMarked) return
    const [resource, measure] = quotas.find(([name]) => name === details['resource']) ?? []
    if (resource === undefined) return this.findings.hit('backlog: refused in a shortage')
    if (!mayExceed) return
    const size = this.before[measure] + Number(details['needed'])
    const bound = this.boundOf(measure, machine.settings.values[resource])
    if (size > bound) this.findings.hit(`backlog: refused at the bound of ${measure}`)
    else this.findings.report('backlogs are worked off', `${where} may not grow to ${size} of ${bound} ${measure}`)
  }

  private accepted(where: string, { space, settings }: Machine, mayExceed: boolean): void {
    const { findings, before } = this
    if (space.shortages.blocking !== undefined && space.bytes > before.bytes)
      findings.report('reserves hold', `${where} grows the state in a shortage`)
    for (const [resource, measure] of quotas) {
      const [quota, size] = [settings.values[resource], space[measure]]
      if (quota === 0 || size <= quota || size <= before[measure]) continue
      const bound = mayExceed ? this.boundOf(measure, quota) : quota
      if (size > bound) findings.report('quotas hold', `${where} grows the state to ${size} of ${bound} ${measure}`)
      else findings.hit(`backlog: exceeded the quota of ${measure}`)
    }
  }

  private boundOf(measure: keyof Sizes, quota: number): number {
    return Math.max(1.25 * quota, quota + this.floors[measure])
  }
}
