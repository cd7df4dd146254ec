/**
 * Runs draws (the random beacon) on a member, once the cluster uses them. Connects distributed key generation with the
 * threshold signing of draw names. See `docs/internals/draws.md`.
 */
import { latin1, messageOf } from '../../../base/index.ts'
import type { Sharing } from '../../../base/index.ts'
import { thresholdOf } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { DrawsStatus } from '../../api/index.ts'
import { Batcher } from './batcher.ts'
import { Callers } from './callers.ts'
import { Collector } from './collector.ts'
import { Conductor } from './conductor.ts'
import { decodeDrawFrame } from './frames.ts'
import { Keeper } from './keeper.ts'
import type { DrawsOptions } from './options.ts'
import { OwnShares } from './own-shares.ts'
import { Seat } from './seat.ts'
import { ShareFile } from './share-file.ts'
import { Signer } from './signer.ts'

const measureEveryMs = 1_000
/** The deadline for names that another member has relayed. */
const relayedMs = 5_000

export class Drawing {
  private readonly seat: Seat
  private readonly own: OwnShares
  private readonly keeper: Keeper
  private readonly conductor: Conductor
  private readonly signer: Signer
  private readonly collector: Collector
  private readonly batcher: Batcher
  private readonly callers: Callers
  /** The draws state as last observed, and its version at that time. */
  private draws: Machine['draws'] | undefined
  private version = 0
  private settled: string[] = []
  private measureAtMs = 0
  private toldRound: number | undefined

  constructor(options: DrawsOptions, sharing: Sharing) {
    const seat = new Seat(options, sharing)
    this.seat = seat
    this.own = new OwnShares(seat, new ShareFile(options.ports.files, options.home.options.dataDir))
    this.signer = new Signer(seat, this.own)
    this.collector = new Collector(seat, this.signer)
    this.batcher = new Batcher(seat, this.collector)
    this.callers = new Callers(seat, this.batcher)
    this.conductor = new Conductor(seat)
    this.keeper = new Keeper(seat, this.own, () => this.callers.areWaiting)
  }

  tick(): void {
    this.applied()
    this.step()
    if (this.seat.nowMs >= this.measureAtMs) this.measure()
  }

  applied(): void {
    const draws = this.seat.read((all) => all)
    if (draws === undefined) return
    if (this.settled.length > 0) for (const name of this.settled.splice(0)) this.callers.settled(name)
    if (draws === this.draws && draws.version === this.version) return
    this.draws = draws
    this.version = draws.version
    draws.settled = (name) => void this.settled.push(name)
    // Deferred, so that nothing is proposed while an entry is being applied.
    this.seat.ports.scheduler.endOfTurn(() => {
      this.callers.review()
      this.step()
      this.tell()
    })
  }

  private step(): void {
    this.keeper.wake()
    this.conductor.step()
    this.batcher.wake()
  }

  private tell(): void {
    const round = this.seat.ceremony?.shared?.round ?? 0
    const isNews = this.toldRound !== undefined && round > this.toldRound
    this.toldRound = round
    const status = this.status()
    if (!isNews || status === undefined) return
    const { holders, threshold } = status
    this.seat.ports.logger.info({ holders, threshold }, 'the key of draws was dealt')
  }

  private measure(): void {
    const { seat } = this
    const { metrics } = seat.ports
    this.measureAtMs = seat.nowMs + measureEveryMs
    const status = this.status()
    if (status === undefined) return
    metrics.set('nitrostate_store_draws', seat.read(({ count }) => count) ?? 0)
    metrics.set('nitrostate_draws_holders', status.holders.length)
    metrics.set('nitrostate_draws_threshold', status.threshold)
  }

  message(from: number, payload: Uint8Array): void {
    const frame = decodeDrawFrame(payload)
    if (frame.kind === 'ask') void this.signer.asked(from, frame)
    else if (frame.kind === 'parts') this.collector.answered(from, frame.id, frame.parts)
    else void this.relayed(frame.names)
  }

  private async relayed(names: readonly Uint8Array[]): Promise<void> {
    const { seat } = this
    try {
      await seat.catchUp()
      if (await seat.isAble()) for (const name of names) this.batcher.want(latin1(name), seat.nowMs + relayedMs)
    } catch (error) {
      seat.ports.logger.debug({ reason: messageOf(error) }, 'draws of another member were not taken')
    }
  }

  answer(name: Uint8Array | undefined, startedMs: number, timeoutMs: number): Promise<Uint8Array> {
    const answer = this.callers.wait(name, startedMs, timeoutMs)
    if (this.seat.ceremony?.shared === null) this.keeper.wake()
    return answer
  }

  without<T>(member: number, change: () => Promise<T>): Promise<T> {
    return this.conductor.without(member, change)
  }

  renew(): Promise<void> {
    return this.conductor.renew()
  }

  status(): DrawsStatus | undefined {
    const { own, seat } = this
    const { ceremony } = seat
    if (ceremony === undefined) return undefined
    const { shared } = ceremony
    const holders = shared === null ? [] : seat.holdersOf(shared)
    const hasShare = shared !== null && holders.includes(seat.self) && own.shareOf(shared.round) !== undefined
    return {
      hasShare,
      holders: holders.map((id) => seat.nameOf(id)),
      threshold: shared === null ? 0 : thresholdOf(shared),
      unable: seat.unable || (hasShare ? '' : seat.diskFailure),
    }
  }

  async stop(isRemoved: boolean): Promise<void> {
    const { logger } = this.seat.ports
    this.seat.life.abort()
    this.callers.stop()
    this.seat.sharing.close()
    this.keeper.wake()
    await this.keeper.ended
    if (!isRemoved) return
    await this.own.erase().catch((error: unknown) => {
      logger.warn({ reason: messageOf(error) }, 'the file shares was not erased: delete it')
    })
  }
}
