/**
 * The alarm of a cluster that has met a second one through DNS, and the pause of its writes (ADR 0106).
 *
 * One member may be the only one to hear the other cluster, and the log must stay readable by the previous release. So the
 * members repeat the alarm to each other with their heartbeats, and each keeps the newest version:
 *
 *   uint version, u8 stage, string the other cluster
 *
 * Each greeting of the other cluster makes a new version at the stage `paused`. A member refuses writes for a minute after it has
 * taken such a version, even if a later one ends the pause: its sender may merely have been cut off from the one that hears.
 */
import { ByteReader, ByteWriter, NitroError, capabilities, hex, memberFrames } from '../../../base/index.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart, PartStatus } from '../part/member-part.ts'

/** Of two alarms with the same version, that of the later stage counts. */
const stages = ['cleared', 'raised', 'paused'] as const

export interface MeetingAlarm {
  /** Rises with each change. It is at least the wall time, so that a member which has missed versions can still make a newer one. */
  readonly version: number
  readonly stage: (typeof stages)[number]
  /** The id of the other cluster, and where it was first heard. */
  readonly other: string
}

const pauseMs = 60_000

type SecondClusterOptions = Pick<MemberContext, 'memberStatus' | 'ports' | 'peers' | 'wakeParts'>

export class SecondCluster implements MemberPart {
  readonly frames: FrameHandlers = {
    [memberFrames.secondCluster]: (_, payload) => this.receive(readMeetingAlarm(new ByteReader(payload))),
  }
  /** The error for writes; undefined unless they are paused. */
  refusal: NitroError | undefined
  /** The alarm as it was when its stage last changed; undefined if there has never been one. */
  toSave: MeetingAlarm | undefined
  /** Called when the stage changes. */
  onChange: (() => void) | undefined
  private readonly options: SecondClusterOptions
  private readonly table: PeerTable<never>
  private alarm: MeetingAlarm = { version: 0, stage: 'cleared', other: '' }
  private alarmAtStart = this.alarm
  private pausedUntilMs = 0
  /** Whether the pause rests only on the saved alarm, or on the first one since, whose ages are unknown. A newer one then ends it. */
  private mayBeOver = false

  constructor(options: SecondClusterOptions) {
    this.options = options
    this.table = new PeerTable(options.peers, memberFrames.secondCluster, capabilities.secondCluster)
  }

  get isRaised(): boolean {
    return this.alarm.stage !== 'cleared'
  }

  /** Takes the alarm that this member had before its start. */
  restore(saved: MeetingAlarm): void {
    this.take(saved)
    this.alarmAtStart = saved
    this.mayBeOver = true
  }

  /** This member has heard a cluster that makes its own pause. */
  heard(other: string): void {
    this.advance('paused', this.alarm.stage === 'paused' ? this.alarm.other : other)
  }

  /** Throws `Conflict` while writes are paused. */
  clear(): void {
    if (this.refusal !== undefined) {
      const seconds = Math.ceil((this.pausedUntilMs - this.options.ports.clock.monotonicMs()) / 1000)
      throw new NitroError('Conflict', `the alarm can be cleared in ${seconds} s at the earliest: ${this.message}`)
    }
    if (this.isRaised) this.advance('cleared', '')
  }

  tick(): void {
    if (this.refusal === undefined || this.options.ports.clock.monotonicMs() < this.pausedUntilMs) return
    this.resume()
    if (this.alarm.stage === 'paused') this.advance('raised', this.alarm.other)
  }

  nextTickMs(): number {
    return this.refusal === undefined ? Infinity : this.pausedUntilMs
  }

  heartbeat(peer: number): void {
    if (this.alarm.version === 0) return
    const out = new ByteWriter()
    writeMeetingAlarm(out, this.alarm)
    this.table.send(peer, out.take())
  }

  linkChanged(peer: number, isUp: boolean): void {
    if (isUp) this.heartbeat(peer)
  }

  status(): PartStatus | undefined {
    if (!this.isRaised) return undefined
    return { secondCluster: { refusesWrites: this.refusal !== undefined, message: this.message } }
  }

  private get message(): string {
    const own = hex(this.options.memberStatus.configuration.clusterId).slice(0, 8)
    const met = `this cluster, ${own}, has met a second one behind the same discover, ${this.alarm.other}`
    const step =
      'Choose the cluster to keep: stop all replicas of the other, move their data directories aside, and start them again. ' +
      'Then run "nitrostate member clear-alarm"'
    return this.alarm.stage === 'paused'
      ? `${met}. It refuses writes until that one has been gone for a minute. ${step}`
      : `${met}. That one is no longer heard, but may still run, or have writes that this one lacks. ${step}`
  }

  private receive(alarm: MeetingAlarm): 'unchanged' | void {
    const lead = alarm.version - this.alarm.version || stages.indexOf(alarm.stage) - stages.indexOf(this.alarm.stage)
    if (lead <= 0) return 'unchanged'
    if (this.mayBeOver && alarm.stage !== 'paused') this.resume()
    const isFirst = this.alarm === this.alarmAtStart
    this.take(alarm)
    this.mayBeOver = isFirst
  }

  private advance(stage: MeetingAlarm['stage'], other: string): void {
    const version = Math.max(this.alarm.version + 1, Math.floor(this.options.ports.clock.wallMs()))
    this.take({ version, stage, other })
  }

  private take(alarm: MeetingAlarm): void {
    const { memberStatus, ports, wakeParts } = this.options
    const isNewStage = alarm.stage !== this.alarm.stage
    this.alarm = alarm
    this.mayBeOver = false
    if (alarm.stage === 'paused') {
      this.pausedUntilMs = ports.clock.monotonicMs() + pauseMs
      this.refusal ??= new NitroError('Unavailable', this.message, { details: { reason: 'secondCluster' } })
      wakeParts()
    }
    if (!isNewStage) return
    this.toSave = alarm
    if (this.isRaised) ports.logger.error({ reason: this.message }, 'this cluster has met another cluster')
    for (const { id } of memberStatus.configuration.members) this.heartbeat(id)
    this.onChange?.()
  }

  private resume(): void {
    if (this.refusal !== undefined) this.options.ports.logger.info({}, 'this member takes writes again')
    this.refusal = undefined
  }
}

export function writeMeetingAlarm(out: ByteWriter, { version, stage, other }: MeetingAlarm): void {
  out.uint(version)
  out.u8(stages.indexOf(stage))
  out.string(other)
}

/** Throws `MalformedFrame`. */
export function readMeetingAlarm(reader: ByteReader): MeetingAlarm {
  return { version: reader.uint(), stage: stages[reader.u8()] ?? 'raised', other: reader.string() }
}
