/**
 * The processes and network of a mesh simulation. Links keep their order, but may drop whole frames and stall in one
 * direction.
 */
import { assert, silentMetrics } from '../../../base/index.ts'
import { loudest } from '../../../examples/mesh/loudest.ts'
import { Gossip } from '../../../net/gossip/gossip.ts'
import type { LinkEvents } from '../../../net/gossip/gossip.ts'
import { readFrame } from '../../../net/gossip/messages.ts'
import type { Message } from '../../../net/gossip/messages.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Trace } from '../../../src/testing/runtime/trace.ts'
import { VirtualTime } from '../../../src/testing/runtime/virtual-time.ts'
import { MeshChecks, View } from './checks.ts'

export interface Member extends View {
  readonly address: string
  readonly host: VirtualProcess
  readonly life: Life
  readonly gossip: Gossip
}

/** One direction of a link. */
interface LinkDirection {
  readonly from: Member
  readonly to: Member
  receiver?: LinkEvents
  back?: LinkDirection
  lastMs: number
  bytes: number
}

const dialMs = 30
const dialTimeoutMs = 5_000
/** An allowance for what session and WebSocket add to a frame. */
const framingBytes = 16
/** Ids have 2 characters here, which saves much time. Bytes are counted as if they had 16. */
const [idBytes, realIdBytes] = [2, 16]

export class World {
  readonly random: SeededRandom
  readonly time: VirtualTime
  readonly checks: MeshChecks
  readonly ways = new Set<LinkDirection>()
  living: Member[] = []
  /** The share of frames that are dropped, and of dials that fail. */
  loss = 0
  /** While the mesh forms, its many frames contain nothing that is checked, so only their receivers decode them. */
  isFormed = false
  private readonly all = new Map<string, Member>()
  private cuts: { readonly untilMs: number; readonly hits: (from: Member, to: Member) => boolean }[] = []

  constructor(seed: number) {
    this.random = new SeededRandom(`mesh/${seed}`)
    this.time = new VirtualTime(this.random.split('time'), new Trace())
    this.checks = new MeshChecks(this.time)
  }

  async run(ms: number): Promise<void> {
    await this.time.run(this.time.nowMs + ms)
    this.cuts = this.cuts.filter(({ untilMs }) => untilMs > this.time.nowMs)
  }

  start(address: string): void {
    const { checks, all, random } = this
    const id = all.size.toString(36).padStart(idBytes, '0')
    const view = new View(id)
    const host = new VirtualProcess(id, this.time, { rate: random.between(0.99, 1.01), wallOffsetMs: 0 })
    const life = host.begin()
    const gossip = new Gossip({
      ...life,
      id,
      address,
      label: address,
      join: ['m0', 'm1'],
      dialsJoinOnly: false,
      protocols: [loudest],
      random: random.split(id),
      metrics: silentMetrics,
      dial: (target) => this.dial(member, target),
      guard: (run) => void run(),
      memberChanged: (other) => {
        if (other.state === 'alive') view.members.add(other.id)
        else if (view.members.delete(other.id)) checks.declaredDead(view, all.get(other.id) as Member)
      },
      published: (_, value, from) => checks.delivered(view, from, Number(value)),
      shown: (other, value) => void (value === undefined ? view.shown.delete(other) : view.shown.set(other, value)),
    })
    const member: Member = Object.assign(view, { address, host, life, gossip })
    all.set(id, member)
    this.living.push(member)
    gossip.start()
  }

  /** Half of the time its machine goes too, so that nothing closes its links. */
  kill(member: Member): void {
    member.host.end()
    member.killedMs = this.time.nowMs
    this.living = this.living.filter((one) => one !== member)
    if (this.random.chance(0.5)) for (const way of this.ways) if (way.from === member) this.close(way)
  }

  pause({ host }: Member, ms: number): void {
    host.pause()
    host.outside(ms, () => host.resume())
  }

  /** Stalls the matching links. Frames sent meanwhile arrive afterwards, as with TCP. */
  cut(ms: number, hits: (from: Member, to: Member) => boolean): void {
    this.cuts.push({ untilMs: this.time.nowMs + ms, hits })
  }

  private stallMs(from: Member, to: Member): number {
    let ms = 0
    for (const { untilMs, hits } of this.cuts) if (hits(from, to)) ms = Math.max(ms, untilMs - this.time.nowMs)
    return ms
  }

  private dial(from: Member, address: string): void {
    from.life.enter('dial', dialMs, () => {
      const to = this.living.find((one) => one.address === address && !one.host.paused)
      if (to === undefined || this.stallMs(from, to) + this.stallMs(to, from) > 0 || this.random.chance(this.loss))
        return from.life.enter('timeout', dialTimeoutMs, () => from.gossip.dialed(address, undefined))
      const there: LinkDirection = { from, to, lastMs: 0, bytes: 0 }
      const back: LinkDirection = { ...there, from: to, to: from, back: there }
      there.back = back
      there.receiver = this.link(back, false)
      back.receiver = this.link(there, true)
      from.gossip.dialed(address, to.id)
    })
  }

  private link(way: LinkDirection, isDialed: boolean): LinkEvents {
    this.ways.add(way)
    const send = (frame: Uint8Array): boolean => {
      if (this.ways.has(way)) this.send(way, frame)
      return true
    }
    return way.from.gossip.link({ id: way.to.id, isDialed, wire: { send, close: () => this.close(way) } })
  }

  private send(way: LinkDirection, frame: Uint8Array): void {
    const { checks, time } = this
    const { from, to } = way
    const messages = this.isFormed ? readFrame(frame) : []
    assert(messages !== undefined, 'a member has sent a damaged frame')
    time.trace.add(time.nowMs, from.id, 'send', frame)
    way.bytes += realBytes(frame, messages) + framingBytes
    for (const message of messages) checks.sent(from.id, to.id, message)
    if (this.random.chance(this.loss)) return
    this.carry(way, () => {
      // A member reads nothing from a link that it has closed.
      if (way.back !== undefined && this.ways.has(way.back))
        for (const message of messages) checks.received(from.id, to.id, message)
      way.receiver?.frame(frame)
    })
  }

  private close(way: LinkDirection): void {
    if (this.ways.delete(way)) this.carry(way, () => way.receiver?.closed())
  }

  private carry(way: LinkDirection, arrive: () => void): void {
    const { nowMs } = this.time
    way.lastMs = Math.max(way.lastMs + 0.001, nowMs + this.stallMs(way.from, way.to) + this.random.between(1, 20))
    way.to.life.enter('frame', way.lastMs - nowMs, arrive)
  }
}

/** Exact for probes, and an upper bound for anything else. */
function realBytes({ length }: Uint8Array, messages: readonly Message[]): number {
  let ids = 0
  for (const message of messages) ids += 'path' in message ? message.path.length : Infinity
  return length + (realIdBytes - idBytes) * Math.min(ids, length / idBytes)
}
