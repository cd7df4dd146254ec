/**
 * The instances of one service as their callers see them: which of them can be called, and how they do.
 *
 * `usable` holds those that calls may go to. It is made anew when something happens: the list changes, a line comes or goes, an instance
 * is ejected, or `reviewAtMs` has passed. So a call only draws from it.
 */
import type { Instance } from '../discovery/discovery.ts'
import type { Connection, ConnectionOwner, Connections } from './connection.ts'

/**
 * After so many failures in a row an instance gets no calls for a time, which doubles when it goes on to fail. The calls that end with
 * their line are one failure.
 */
const failuresMax = 5
const ejectMsMin = 5_000
const ejectMsMax = 60_000

/** Repeated calls: one for five calls, of which so many are saved up, and a few for callers that make single calls. */
const repeatsPerCall = 0.2
const repeatsMax = 1_000
const repeatsFloor = 10
const repeatsPerMs = 0.001

/** The weight of a new sample in the average latency, which grows with the time since the last one: half after 0.1 s. */
const sampleWeight = 0.1
const sampleMs = 100

/** The first answers of a process take long whatever its speed, since its code is not compiled yet. */
const coldAnswers = 10

/** One instance. */
export class Callee {
  readonly instance: Instance
  readonly connection: Connection
  /** Calls under way. */
  calls = 0
  /** The moving average; 0 before there is one. */
  latencyMs = 0
  private answers = 0
  /** When the last call ended. */
  endedMs = 0
  /** When the first call was sent that has not been followed by any answer; 0 if there is none. */
  askedMs = 0
  /** Failures in a row. */
  failures = 0
  ejections = 0
  ejectedUntilMs = 0
  /** The loss of a line that was counted last. */
  private loss = -1

  constructor(instance: Instance, connection: Connection) {
    this.instance = instance
    this.connection = connection
  }

  /** A call was answered, be it with an error of its handler. */
  answered(latencyMs: number, nowMs: number): void {
    if (this.answers < coldAnswers) this.answers++
    else this.average(latencyMs, nowMs - this.endedMs)
    this.endedMs = nowMs
    this.askedMs = 0
    this.failures = 0
    this.ejections = 0
  }

  private average(latencyMs: number, idleMs: number): void {
    const weight = this.latencyMs === 0 ? 1 : Math.max(sampleWeight, idleMs / (idleMs + sampleMs))
    this.latencyMs += (latencyMs - this.latencyMs) * weight
  }

  /** Whether the end of a call with its line is news. All calls of a line end together, and that is one failure. */
  isNewLoss(): boolean {
    const { losses } = this.connection
    if (this.loss === losses) return false
    this.loss = losses
    return true
  }
}

/** The instances of one service. */
export class Callees implements ConnectionOwner {
  /** All instances that are listed. */
  all: readonly Callee[] = []
  usable: readonly Callee[] = []
  /** The turn of callers that take one instance after the other. */
  turn = 0
  /** Is called when another instance may be usable. */
  onChange: () => void = () => undefined
  private reviewAtMs = 0
  private repeats = repeatsFloor
  private repeatedMs = 0
  private readonly connections: Connections

  constructor(connections: Connections) {
    this.connections = connections
  }

  /** Takes a new list. What is known of instances that stay is kept. */
  update(instances: readonly Instance[]): void {
    const present = new Map(this.all.map((callee) => [callee.instance.id, callee]))
    this.all = instances.map((instance) => {
      const known = present.get(instance.id)
      if (known !== undefined && isSamePlace(known.instance, instance)) return known
      const connection = this.connections.to(instance)
      // Another process is at this address, so it does not matter that the one before it had gone.
      connection.againMs = 0
      return new Callee(instance, connection)
    })
    const connections = new Set(this.all.map(({ connection }) => connection))
    for (const { connection } of present.values()) if (!connections.has(connection)) connection.owners.delete(this)
    for (const connection of connections) connection.owners.add(this)
    this.connectionChanged()
  }

  connectionChanged(): void {
    this.reviewAtMs = 0
    this.onChange()
  }

  /** The instances that calls may go to at this moment. */
  ready(nowMs: number): readonly Callee[] {
    if (nowMs >= this.reviewAtMs) this.review(nowMs)
    return this.usable
  }

  private review(nowMs: number): void {
    let atMs = Infinity
    const usable: Callee[] = []
    for (const callee of this.all) {
      const { connection, ejectedUntilMs } = callee
      if (connection.isOut) {
        if (nowMs >= connection.againMs) connection.dial()
        else atMs = Math.min(atMs, connection.againMs)
      } else if (ejectedUntilMs > nowMs) atMs = Math.min(atMs, ejectedUntilMs)
      else usable.push(callee)
    }
    this.usable = usable
    this.reviewAtMs = atMs
  }

  /** A call timed out, lost its line, or was refused. Returns whether this ejects the instance. */
  failed(callee: Callee, nowMs: number): boolean {
    callee.endedMs = nowMs
    if (++callee.failures < failuresMax || callee.ejectedUntilMs > nowMs) return false
    const ejected = this.all.filter(({ ejectedUntilMs }) => ejectedUntilMs > nowMs).length
    // If most of them fail, the fault is likely elsewhere, and the few that are left could not do all the work.
    if ((ejected + 1) * 2 > this.all.length) return false
    callee.ejectedUntilMs = nowMs + Math.min(ejectMsMin * 2 ** callee.ejections++, ejectMsMax)
    this.reviewAtMs = 0
    return true
  }

  /** A new call has begun, which allows a fifth of a repetition. */
  begun(): void {
    if (this.repeats < repeatsMax) this.repeats += repeatsPerCall
  }

  /** Whether one more call may be repeated. */
  mayRepeat(nowMs: number): boolean {
    const saved = (nowMs - this.repeatedMs) * repeatsPerMs
    if (this.repeats < repeatsFloor) this.repeats = Math.min(repeatsFloor, this.repeats + saved)
    this.repeatedMs = nowMs
    if (this.repeats < 1) return false
    this.repeats--
    return true
  }

  close(): void {
    for (const { connection } of this.all) connection.owners.delete(this)
    this.usable = []
    this.all = this.usable
  }
}

function isSamePlace(one: Instance, other: Instance): boolean {
  return one.address === other.address && one.user === other.user
}
