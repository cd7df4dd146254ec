/**
 * Checks the properties of a simulated gossip mesh: delivery, convergence, failure detection and idle traffic. Members
 * are named by their ids.
 */
import type { Message } from '../../../net/gossip/messages.ts'
import { Coverage, exemptIn } from '../../simulator/coverage-table/coverage.ts'

export const meshProperties = [
  'all arrives',
  'once and in order',
  'members converge',
  'presence converges',
  'protocols converge',
  'the living stay',
  'the reachable are not suspected',
  'the dead are found',
  'nobody is told what it knows',
  'idle links are quiet',
] as const
export type MeshProperty = (typeof meshProperties)[number]

/** What one member has published and received. */
export class View {
  readonly id: string
  published = 0
  shows: unknown
  killedMs: number | undefined
  readonly members = new Set<string>()
  readonly shown = new Map<string, unknown>()
  /** The next number of each publisher. */
  readonly next = new Map<string, number>()

  constructor(id: string) {
    this.id = id
  }
}

export const foundMsMax = 20_000
const idleRateMax = 200
const violationsMax = 3

export class MeshChecks {
  readonly violations: string[] = []
  readonly facts = { due: 0, arrived: 0, falseDeaths: 0, kills: 0, foundMs: 0, idleRate: 0 }
  /** The worst verdict about a live member that the current faults excuse. */
  excused: 'nothing' | 'suspicion' | 'death' = 'suspicion'
  readonly coverage = new Coverage()
  private readonly exempt = exemptIn(this.coverage)
  private readonly counts = new Map<MeshProperty, number>()
  /** By receiver and sender: the rumors that have come, and when the sender has last asked for some. */
  private readonly heard = new Map<string, { readonly rumors: Set<string>; askedMs: number }>()
  private readonly time: { readonly nowMs: number }

  constructor(time: { readonly nowMs: number }) {
    this.time = time
  }

  report(property: MeshProperty, what: string): void {
    const count = this.counts.get(property) ?? 0
    this.counts.set(property, count + 1)
    if (count < violationsMax) this.violations.push(`${property}: ${what}, at ${Math.round(this.time.nowMs)} ms`)
  }

  delivered({ id, next }: View, from: string, number: number): void {
    const due = next.get(from) ?? 0
    if (number !== due) this.report('once and in order', `${id} gets message ${number} of ${from}, not ${due}`)
    next.set(from, number + 1)
  }

  declaredDead(by: View, { id, killedMs }: View): void {
    if (this.excused === 'death') {
      if (killedMs === undefined) this.exempt('the living stay: there is heavy loss, a partition or a long pause')
      return
    }
    if (killedMs === undefined) {
      this.facts.falseDeaths++
      return this.report('the living stay', `${by.id} declares ${id} dead`)
    }
    this.facts.foundMs = Math.max(this.facts.foundMs, this.time.nowMs - killedMs)
  }

  /** Called when the time allowed for detecting a death has passed. */
  missed(dead: View, living: readonly View[]): void {
    this.facts.kills++
    for (const { id, members } of living)
      if (members.has(dead.id)) this.report('the dead are found', `${id} holds ${dead.id} alive`)
  }

  received(from: string, to: string, message: Message): void {
    const isRumor = message.type === 'rumor' || message.type === 'have'
    if (!isRumor && message.type !== 'summary' && message.type !== 'want') return
    const heard = this.heard.get(to + from) ?? { rumors: new Set(), askedMs: -1 }
    this.heard.set(to + from, heard)
    if (isRumor) heard.rumors.add(message.origin + message.number)
    else heard.askedMs = this.time.nowMs
  }

  sent(from: string, to: string, message: Message): void {
    if (message.type === 'suspect') {
      if (this.excused !== 'nothing')
        this.exempt('the reachable are not suspected: there are faults beyond one bad link')
      else this.report('the reachable are not suspected', `${message.by} suspects ${message.id}`)
    }
    if (message.type !== 'rumor' && message.type !== 'have') return
    const { origin, number } = message
    const heard = this.heard.get(from + to)
    if (to !== origin && heard?.rumors.has(origin + number) !== true) return
    // An answer is written at once, and leaves when the later frames of that turn have been read.
    if (to !== origin && heard?.askedMs === this.time.nowMs)
      this.exempt('nobody is told what it knows: it has asked in the same turn')
    else this.report('nobody is told what it knows', `${from} sends ${to} message ${number} of ${origin}`)
  }

  idled(link: string, bytesPerSecond: number): void {
    this.facts.idleRate = Math.max(this.facts.idleRate, bytesPerSecond)
    if (bytesPerSecond > idleRateMax)
      this.report('idle links are quiet', `${link} has ${bytesPerSecond} bytes a second`)
  }

  allArrived(living: readonly View[]): void {
    for (const { id, next } of living) {
      for (const { id: from, published } of living) {
        const count = next.get(from) ?? 0
        this.facts.due += published
        this.facts.arrived += count
        if (count < published) this.report('all arrives', `${id} has ${count} of ${published} messages of ${from}`)
      }
    }
  }

  converged(living: readonly View[]): void {
    for (const { id, members, shown } of living) {
      const others = living.filter((one) => one.id !== id)
      if (members.size !== others.length || others.some((one) => !members.has(one.id)))
        this.report('members converge', `the ${members.size} members of ${id} are not the ${others.length} that live`)
      const showing = others.filter(({ shows }) => shows !== undefined)
      if (shown.size !== showing.length || showing.some((one) => shown.get(one.id) !== one.shows))
        this.report('presence converges', `${id} does not see what the others show`)
    }
  }
}
