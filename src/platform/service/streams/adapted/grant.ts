/**
 * The grant of a partition whose checkpoint an adapter keeps. A new owner first writes its token into the checkpoint, so
 * that every later write of the previous owner fails its compare-and-set.
 */
import { NitroError } from '../../../../../base/index.ts'
import { streamLimits } from '../../../../../execution/codec.ts'
import type { StreamBurial, StreamEvent, StreamMove, StreamWaitingKeys } from '../../../../api/index.ts'
import { unlessAborted } from '../../../../waiting/index.ts'
import { adapterError } from '../../adapter-requests.ts'
import type { PartitionGrant } from '../backend.ts'
import { effective, moved, setBack, waitingKeysOf } from './checkpoint.ts'
import type { Checkpoint } from './checkpoint.ts'
import { markOf } from './history.ts'
import type { Mark } from './history.ts'
import type { Claim } from './member.ts'
import type { SharedValue } from './shared-value.ts'

export interface GrantPorts {
  readonly claim: Claim
  readonly shared: SharedValue<Checkpoint>
  /** The grants of the same consumer, by partition. */
  readonly siblings: ReadonlyMap<number, AdapterGrant>
  /** Returns the checkpoint's offset, or a lower one if the stream has lost events before it. */
  readonly checkedOffset: (checkpoint: Checkpoint) => Promise<number>
  /** Appends a dead letter. Repeating this appends no second one. */
  readonly appendDead: (event: StreamEvent, burial: StreamBurial, signal: AbortSignal) => Promise<unknown>
}

export class AdapterGrant implements PartitionGrant {
  readonly partition: number
  readonly token: number
  readonly signal: AbortSignal
  readonly transactions = undefined
  readonly barrier: PartitionGrant['barrier'] = {
    raise: () => this.write((checkpoint) => ({ ...checkpoint, isRaised: true })).then(() => this.wasLifted),
    lift: () =>
      this.write((checkpoint) => ({ ...checkpoint, isRaised: false })).then(
        () => true,
        () => false,
      ),
  }
  private readonly ports: GrantPorts
  /** With all changes, also those whose write has failed. Undefined until the stored one has been read. */
  private wanted: Checkpoint | undefined
  private saved: Checkpoint | undefined
  /** Undefined while it is not known. */
  private version: number | undefined
  private mark: Mark | undefined
  /** Whether the stream may have lost events since the offset was checked. */
  private isInDoubt = false
  private wasLifted = true
  private writing: Promise<unknown> = Promise.resolve()

  constructor(ports: GrantPorts) {
    this.ports = ports
    this.partition = ports.claim.partition
    this.token = ports.claim.state.revision
    this.signal = ports.claim.signal
  }

  throwIfLost(): void {
    this.ports.claim.throwIfLost()
  }

  async waitingKeys(signal: AbortSignal): Promise<StreamWaitingKeys> {
    const checkpoint = await unlessAborted(
      this.write((same) => same),
      signal,
    )
    const { next, attempts } = checkpoint
    return { next, attempts, limit: streamLimits.waitingKeys, keys: waitingKeysOf(checkpoint) }
  }

  async noteRead(event: StreamEvent): Promise<void> {
    if (this.isInDoubt) await this.write((same) => same)
    this.mark = markOf(event)
  }

  /** No page is handled and no offset written until the offset has been checked against the stream again. */
  doubt(): void {
    this.isInDoubt = this.wanted !== undefined
  }

  /** Does that check also in an idle partition. */
  settleDoubt(): void {
    if (this.isInDoubt) this.write((same) => same).catch(() => undefined)
  }

  async move(moves: readonly StreamMove[], signal: AbortSignal): Promise<void> {
    const { siblings, claim } = this.ports
    claim.throwIfLost()
    const writes = [...new Set(moves.map(({ partition }) => partition))].map(async (partition) => {
      const grant = siblings.get(partition)
      if (grant?.ports.claim.state.rewoundAt !== claim.state.rewoundAt) return
      const own = moves.filter((move) => move.partition === partition)
      await grant
        .write((checkpoint) => moved(checkpoint, own))
        .catch((error: unknown) => {
          // A partition that is lost learns of that from its own signal.
          if (grant === this || !grant.ports.claim.isLost) throw error
        })
    })
    await unlessAborted(Promise.all(writes), signal)
  }

  async bury(...[event, { attempts, reason, move }, signal]: Parameters<PartitionGrant['bury']>): Promise<void> {
    const { sequence, partition } = event
    this.throwIfLost()
    await this.ports.appendDead(event, { sequence, attempts, reason }, signal)
    await this.move([move ?? { partition, next: sequence + 1 }], signal)
  }

  /** One write is in flight at a time. Throws `NotHeld`, and the adapter's errors. */
  private write(change: (checkpoint: Checkpoint) => Checkpoint): Promise<Checkpoint> {
    const written = this.writing
      .then(() => this.save(change))
      .catch((error: unknown) => Promise.reject(adapterError(error)))
    this.writing = written.catch(() => undefined)
    return written
  }

  private async save(change: (checkpoint: Checkpoint) => Checkpoint): Promise<Checkpoint> {
    if (this.isInDoubt) await this.checkOffset()
    for (let conflicts = 0; conflicts < 3; conflicts++) {
      this.throwIfLost()
      const version = this.version ?? (await this.reload())
      const changed = change(this.wanted as Checkpoint)
      if (changed === this.saved) return changed
      const wanted = (this.wanted = { ...changed, mark: this.mark ?? changed.mark })
      this.version = undefined
      this.version = await this.ports.shared.save(wanted, version)
      if (this.version !== undefined) return (this.saved = wanted)
    }
    throw new NitroError('Conflict', `the checkpoint of partition ${this.partition} keeps changing`)
  }

  /** The next owner finds the same, and goes back. */
  private async checkOffset(): Promise<void> {
    const { claim, checkedOffset } = this.ports
    const wanted = this.wanted as Checkpoint
    const mark = this.mark ?? wanted.mark
    // The page that is being handled counts as passed.
    const next = Math.max(wanted.next, (this.mark?.[0] ?? 0) + 1)
    claim.throwIfLost()
    if ((await checkedOffset({ ...wanted, mark, next })) < next) claim.lose('its stream has lost events')
    this.isInDoubt = false
  }

  /** Learns the stored version, at first and after a write that has failed or whose answer was lost. */
  private async reload(): Promise<number> {
    const { shared, claim, checkedOffset } = this.ports
    const { value, version } = await shared.load()
    if (value !== undefined && value.token > this.token) claim.yieldTo(value.token)
    const owner = claim.state.owners[this.partition]
    const isOwn = value?.token === this.token && value.owner === owner
    if (this.saved !== undefined && !isOwn) claim.lose('its group was removed or restored')
    claim.throwIfLost()
    if (this.wanted === undefined || !isOwn) {
      const found = effective(value, claim.state)
      this.wanted = { ...setBack(found, await checkedOffset(found)), token: this.token, owner }
      this.wasLifted = !found.isRaised
    }
    return version
  }
}
