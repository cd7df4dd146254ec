/**
 * Takes hashes of this member's state, and exchanges them with the peers.
 *
 * Members must hash at the same indexes without talking about it. They take the first entry of each half second of log
 * time, and the last entry when the log pauses. Once all have compared the last entry, nothing more is sent.
 */
import { equalBytes, hashBytes, latin1 } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Peers } from '../members/peers.ts'
import type { Comparison } from './comparison.ts'
import { encodeFrame } from './frames.ts'
import type { DivergenceFrame, Report, Sample } from './frames.ts'

const periodMs = 500
/** The least time between two hashes at the end of the log. */
const pauseEveryMs = 200
const askEveryMs = 1_000
const samplesPerReport = 8

export class HashExchange {
  /** Set when there is something new to compare or to report. */
  hasNews = true
  private readonly peers: Peers
  private readonly others: () => readonly number[]
  private readonly comparison: Comparison
  private readonly sent = new Map<number, Uint8Array>()
  private newest: readonly Sample[] = []
  private period = -1
  private pauseDueMs = 0
  private askDueMs = 0

  constructor(peers: Peers, others: () => readonly number[], comparison: Comparison) {
    this.peers = peers
    this.others = others
    this.comparison = comparison
  }

  /** Call after each entry. */
  applied(machine: Machine): void {
    const period = Math.floor(machine.logTime / periodMs)
    if (period !== this.period) this.publish(machine)
    this.period = period
  }

  /** Call between two entries, when none has been applied for a tick. */
  paused(machine: Machine, nowMs: number): void {
    if (machine.appliedIndex === (this.newest.at(-1)?.index ?? 0) || nowMs < this.pauseDueMs) return
    this.pauseDueMs = nowMs + pauseEveryMs
    this.publish(machine)
  }

  /** Begins anew with another state. */
  replaced(machine: Machine): void {
    this.comparison.reset()
    this.newest = []
    this.publish(machine)
  }

  private publish(machine: Machine): void {
    const sample = { index: machine.appliedIndex, hash: latin1(hashBytes(machine.stateHash())) }
    this.comparison.add(sample)
    this.newest = [...this.newest, sample].slice(-samplesPerReport)
    this.hasNews = true
  }

  reported(from: number, report: Report): void {
    this.comparison.reports.set(from, report)
    this.hasNews = true
  }

  /** The peer may have missed this member's last report. */
  repeatFor(peer: number): void {
    this.sent.delete(peer)
    this.hasNews = true
  }

  /** Sends each peer a report, unless it equals the last one. A state that is being given up is not reported. */
  report({ alarm, choice }: Omit<Report, 'samples'>, isGivenUp: boolean): void {
    for (const id of this.others().filter((one) => this.peers.linked(one))) {
      const payload = encodeFrame({ type: 'report', samples: isGivenUp ? [] : this.samplesFor(id), alarm, choice })
      const last = this.sent.get(id)
      if (last !== undefined && equalBytes(last, payload)) continue
      if (this.peers.send(id, 'control', frameKinds.divergence, payload)) this.sent.set(id, payload)
      else this.hasNews = true
    }
  }

  /** A peer that lags also gets an older hash, which it can compare now. */
  private samplesFor(peer: number): readonly Sample[] {
    const common = this.comparison.matchWith(peer)?.own
    const isOlder = common !== undefined && common.index < (this.newest[0]?.index ?? 0)
    return isOlder ? [common, ...this.newest] : this.newest
  }

  /** Once a second, asks the peers with which something is open. A link that is replaced can lose a report. */
  ask(nowMs: number, hasAlarm: boolean): void {
    if (nowMs < this.askDueMs) return
    this.askDueMs = nowMs + askEveryMs
    for (const id of this.others()) if (hasAlarm || this.isOpenWith(id)) this.send(id, { type: 'ask' })
  }

  private isOpenWith(id: number): boolean {
    const { comparison } = this
    const isCompared = (comparison.matchWith(id)?.own.index ?? 0) === comparison.newestIndex
    return !isCompared || comparison.reports.get(id)?.alarm !== undefined
  }

  /** When {@link paused} or {@link ask} next has something to do. */
  nextTickMs(appliedIndex: number): number {
    if (appliedIndex !== (this.newest.at(-1)?.index ?? 0)) return this.pauseDueMs
    return this.others().some((id) => this.isOpenWith(id)) ? this.askDueMs : Infinity
  }

  /** Returns false if the peer is not linked. */
  send(to: number, frame: DivergenceFrame): boolean {
    return this.peers.linked(to) && this.peers.send(to, 'control', frameKinds.divergence, encodeFrame(frame))
  }
}
