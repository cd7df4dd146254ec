/**
 * The failure detector of a gossip mesh. Each second it pings the neighbour that has been silent longest. If there is
 * no answer, it repeats the ping, also over up to three indirect routes, and only then suspects the neighbour. A member
 * whose probes fail, or that is suspected itself, may be the slow one, so it extends its timeouts (Lifeguard's local
 * health).
 */
import type { MessageOf } from './messages.ts'
import type { Routes } from './routes.ts'

const periodTicks = 2
const detoursMax = 3
/**
 * With many links the rotation would be too slow, so a neighbour that has been silent this long gets an additional
 * probe.
 */
const overdueTicks = 10
/** A link that delivers no answer for this long is closed, even if the neighbour answers over indirect routes. */
const brokenTicks = 30
const slownessMax = 3

interface ProbeTarget {
  /** Since the last answer over the link itself. */
  silentTicks: number
  probe: { readonly number: number; readonly waitTicks: number; ticks: number } | undefined
}

export interface ProbesParts {
  readonly self: string
  readonly routes: Routes
  send(ping: MessageOf<'ping'>): void
  failed(id: string): void
  broken(id: string): void
}

export class Probes {
  private readonly parts: ProbesParts
  private readonly targets = new Map<string, ProbeTarget>()
  private ticks = 0
  /** How many ticks each of the two steps of a probe waits. */
  private slowness = 1

  constructor(parts: ProbesParts) {
    this.parts = parts
  }

  add(id: string): void {
    this.targets.set(id, { silentTicks: 0, probe: undefined })
  }

  remove(id: string): void {
    this.targets.delete(id)
  }

  slowDown(): void {
    this.slowness = Math.min(slownessMax, this.slowness + 1)
  }

  answered({ path, number }: MessageOf<'ack'>): void {
    const one = this.targets.get(path[0] ?? '')
    if (one === undefined) return
    if (path.length === 2) one.silentTicks = 0
    if (one.probe?.number !== number) return
    one.probe = undefined
    this.slowness = Math.max(1, this.slowness - 1)
  }

  tick(): void {
    for (const [id, one] of this.targets) {
      if (++one.silentTicks > brokenTicks) this.parts.broken(id)
      else this.advance(id, one)
    }
    if (++this.ticks % periodTicks !== 0) return
    let next: [string, ProbeTarget] | undefined
    for (const [id, one] of this.targets) {
      if (one.probe !== undefined) continue
      if (one.silentTicks >= overdueTicks) this.begin(id, one)
      else if (one.silentTicks > (next?.[1].silentTicks ?? 0)) next = [id, one]
    }
    if (next !== undefined) this.begin(...next)
  }

  private begin(id: string, one: ProbeTarget): void {
    one.probe = { number: this.ticks, waitTicks: this.slowness, ticks: 0 }
    this.parts.send({ type: 'ping', path: [this.parts.self, id], number: this.ticks })
  }

  private advance(id: string, one: ProbeTarget): void {
    const { probe } = one
    if (probe === undefined) return
    const { self, routes } = this.parts
    if (++probe.ticks === probe.waitTicks) {
      for (const path of [[self, id], ...routes.detours(id).slice(0, detoursMax)])
        this.parts.send({ type: 'ping', path, number: probe.number })
    } else if (probe.ticks === 2 * probe.waitTicks) {
      one.probe = undefined
      this.slowDown()
      this.parts.failed(id)
    }
  }
}
