/**
 * The model of deployed WebAssembly modules for their checkers, built as the first node applies the log. It tracks
 * which edition (version) of the probe module is active when, and which calls have taken effect. Each call writes its
 * id and edition, so it is checked here even if its response is lost.
 */
import { decodeValue, latin1 } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import type { EventView, Machine } from '../../../../execution/index.ts'
import { editionOf } from './probe.ts'
import type { Picture, Property } from '../../checkers/checker.ts'

/** The effect of a deploy, a rollback or a removal. A removal has no edition. */
export interface Change {
  readonly revision: number
  readonly fromMs: number
  readonly edition: number | undefined
}

/** A call that has taken effect, with the other keys that it has written. */
interface LoggedCall {
  readonly name: string
  readonly revision: number
  readonly time: number
  readonly others: readonly string[]
}

/** Reports a violation of the given property. */
export type Reports = (property: Property, what: string) => void

export const programNames: readonly string[] = ['probe', 'probe2']

/** The values of a revision by key; undefined for a key that it deletes. */
type RevisionWrites = Map<string, Uint8Array | undefined>

export class ModuleLog implements Picture {
  /** The newest revision that any node has applied. */
  revision = 0
  /** By id. */
  readonly counted: Map<number, LoggedCall> = new Map()
  private readonly changes = new Map<string, Change[]>(programNames.map((name) => [name, []]))
  private readonly machines = new Map<string, Machine>()
  private readonly report: Reports

  constructor(report: Reports) {
    this.report = report
  }

  /** The newest revision on any node, including that of a partly applied entry. */
  get newest(): number {
    return Math.max(this.revision, ...[...this.machines.values()].map(({ revision }) => revision))
  }

  changesOf(name: string): readonly Change[] {
    return this.changes.get(name) ?? []
  }

  /** The change that is active after a revision, at a log time. */
  inForce(name: string, revision: number, time: number): Change | undefined {
    return this.changesOf(name).findLast((one) => one.revision <= revision && one.fromMs <= time)
  }

  countAt(name: string, revision: number): number {
    return [...this.counted.values()].filter((one) => one.name === name && one.revision <= revision).length
  }

  loaded(node: string, machine: Machine): void {
    this.machines.set(node, machine)
  }

  applied(node: string, _entry: Entry, machine: Machine): void {
    this.machines.set(node, machine)
    if (machine.revision <= this.revision) return
    const revisions = new Map<number, RevisionWrites>()
    const take = (view: EventView): boolean => {
      const written = revisions.get(view.revision) ?? (new Map() as RevisionWrites)
      revisions.set(view.revision, written.set(view.key, view.kind === 'put' ? view.value().slice() : undefined))
      return true
    }
    machine.visitEvents(Math.max(this.revision + 1, machine.compactRevision), take)
    for (const [revision, written] of revisions) this.add(revision, machine.logTime, written)
    this.revision = machine.revision
  }

  /** Records the next revision. */
  add(revision: number, time: number, written: RevisionWrites): void {
    this.revision = revision
    for (const [name, changes] of this.changes) {
      if (written.has(`${name}/id`)) this.called(name, revision, time, written)
      if (!written.has(`\0mh${name}`)) continue
      const head = written.get(`\0mh${name}`)
      const module = [...written].find(([key, value]) => key.startsWith('\0mc') && value !== undefined)?.[1]
      if (head === undefined) changes.push({ revision, fromMs: time, edition: undefined })
      else if (module === undefined) changes.push({ revision, fromMs: time, edition: changes.at(-2)?.edition })
      else {
        const { fromMs = 0 } = (decodeValue(head) as readonly { readonly fromMs: number }[]).at(-1) ?? {}
        if (fromMs <= time) this.report('the version in force answers', `${name} switches at once at ${revision}`)
        changes.push({ revision, fromMs, edition: editionOf(module) })
      }
    }
  }

  private called(name: string, revision: number, time: number, written: RevisionWrites): void {
    const own = ['id', 'count', 'edition'].map((key) => `${name}/${key}`)
    const [id = 0, count, edition] = own.map((key) => Number(latin1(written.get(key) ?? new Uint8Array())))
    const what = `call ${id} of ${name} at revision ${revision}`
    const due = this.inForce(name, revision, time)?.edition
    if (edition !== due) this.report('the version in force answers', `${what} ran edition ${edition}, not ${due}`)
    if (this.counted.has(id)) this.report('modules count each call once', `${what} has counted before`)
    const others = [...written.keys()].filter((key) => !own.includes(key))
    this.counted.set(id, { name, revision, time, others })
    const calls = this.countAt(name, revision)
    if (count !== calls) this.report('modules count each call once', `${what} counts ${count} of ${calls} calls`)
    for (const key of others.filter((one) => !one.startsWith(`${name}/`)))
      this.report('modules keep to their folder', `${what} has changed ${JSON.stringify(key)}`)
  }
}
