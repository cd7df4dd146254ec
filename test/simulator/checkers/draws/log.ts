/**
 * The shared model for the checkers of draws (the random beacon). It tracks the key ceremony as the first node applies
 * it, the names drawn in the log, and the members that cheat or have damaged disks.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Ceremony, Machine } from '../../../../execution/index.ts'
import { decodeConfiguration } from '../../../../src/replica/index.ts'
import type { ObservedMember } from '../../../../src/replica/index.ts'
import type { Picture } from '../checker.ts'

/** Called for each change of the key ceremony. */
export type CeremonyListener = (before: Ceremony | undefined, after: Ceremony) => void

/**
 * The specified threshold, computed independently of the product: one more than the number of members that may fail,
 * and at least two if there are several members.
 */
export const thresholdFor = (members: number): number => (members === 2 ? 2 : Math.ceil(members / 2))

/** The specified threshold on BFT: one more than the number of members that may be Byzantine. */
export const bftThresholdFor = (members: number): number => Math.ceil(members / 3)

/** The state machines of older releases have no draws. */
const drawsOf = (machine: Machine): Machine['draws'] | undefined => (machine as Partial<Machine>).draws

export class DrawLog implements Picture {
  /** Undefined until a key is requested. */
  ceremony: Ceremony | undefined
  /** The log time at which the ceremony last changed. */
  changedAtMs = 0
  /** The members that cheat at some time of the run. */
  readonly cheaters: Set<string> = new Set()
  /** The members whose disks were damaged or lost at some time. */
  readonly harmed: Set<string> = new Set()
  private readonly nodes = new Map<string, { readonly machine: Machine; version: number }>()
  private readonly ids = new Map<number, string>()
  private readonly names = new Set<string>()
  private readonly listeners: CeremonyListener[] = []
  private index = 0

  listen(listener: CeremonyListener): void {
    this.listeners.push(listener)
  }

  nameOf(id: number): string {
    return this.ids.get(id) ?? `member ${id}`
  }

  /** Whether some node has applied the draw of this name. */
  has(name: string): boolean {
    for (const { machine } of this.nodes.values()) if (drawsOf(machine)?.has(name) === true) this.names.add(name)
    return this.names.has(name)
  }

  /** The newest revision on any node, including that of a partly applied entry. */
  get revision(): number {
    return Math.max(0, ...[...this.nodes.values()].map(({ machine }) => machine.revision))
  }

  opened(node: string, { raftId }: ObservedMember): void {
    this.ids.set(raftId, node)
  }

  damaged(node: string): void {
    this.harmed.add(node)
  }

  loaded(node: string, machine: Machine): void {
    this.nodes.set(node, { machine, version: drawsOf(machine)?.version ?? 0 })
  }

  applied(node: string, { index }: Entry, machine: Machine): void {
    if (this.nodes.get(node)?.machine !== machine) this.nodes.set(node, { machine, version: 0 })
    const known = this.nodes.get(node)
    const draws = drawsOf(machine)
    const isFirst = index > this.index
    if (isFirst) this.index = index
    if (known === undefined || draws === undefined || draws.version === known.version) return
    known.version = draws.version
    if (!isFirst || machine.damage !== undefined) return
    // The ceremony has just changed and is still in memory, so this read cannot hit disk damage.
    const before = this.ceremony
    this.ceremony = draws.ceremony
    this.changedAtMs = machine.logTime
    // Only Raft members report their ids when they open.
    if (this.ceremony.schedule !== undefined)
      for (const { id, name } of decodeConfiguration(machine.configuration).members) this.ids.set(id, name)
    for (const listener of this.listeners) listener(before, this.ceremony)
  }
}
