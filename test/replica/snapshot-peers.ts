/** Test fixture: the sender and receiver of a snapshot transfer, over links that can lose frames in flight. */
import { expect } from 'vitest'
import { hashText, silentLogger, silentMetrics } from '../../base/index.ts'
import { EntryBuilder, Machine } from '../../execution/index.ts'
import { encodeConfiguration } from '../../src/replica/members/configuration.ts'
import type { Flusher } from '../../src/replica/data/flusher.ts'
import type { ReplicaPorts } from '../../src/replica/ports/ports.ts'
import { Snapshots } from '../../src/replica/snapshots/snapshots.ts'
import type { ReceivedState } from '../../src/replica/snapshots/snapshots.ts'
import { blockReader } from '../../src/replica/data/state-reader.ts'
import type { StateDirectory } from '../../src/disk/index.ts'
import { MemoryFiles, MemoryKvFactory, nodeCrypto, openState } from '../../src/disk/index.ts'
import { frameKinds } from '../../src/wire/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { activateAll } from '../support/activation.ts'
import { ManualClock, founded, putCommand, settled } from './support.ts'

/** A frame on its way. */
export interface Frame {
  readonly to: number
  readonly kind: number
  readonly payload: Uint8Array
}

/** One end: a state on a memory disk, and the snapshot traffic of the node with this id. */
export class SnapshotPeer {
  readonly state: StateDirectory
  readonly machine: Machine
  readonly out: Frame[] = []
  readonly finished: string[] = []
  readonly delivered: [to: number, index: number][] = []
  readonly received: ReceivedState[] = []
  readonly unable: unknown[] = []
  readonly flusher: {
    durable: { index: number }
    isIntact: boolean
    flushAll(): Promise<boolean>
    snapshot(): Promise<unknown>
  }
  open = true
  /** Whether the core accepts an offered snapshot. */
  accepts = true
  linked: readonly number[] = [1, 2, 3]
  term = 3
  snapshots: Snapshots
  private readonly id: number
  private readonly time: ManualClock
  private readonly nextTurn: (() => void)[] = []

  static async make(
    id: number,
    time: ManualClock,
    values: number,
    seed = id,
    flags: readonly number[] = [],
  ): Promise<SnapshotPeer> {
    const files = new MemoryFiles()
    const kv = new MemoryKvFactory(files)
    const state = await openState({
      files,
      kv,
      crypto: nodeCrypto,
      directory: 'data',
      expected: false,
      longValueBytes: 256,
      valueFileBytes: 4096,
    })
    const machine = new Machine({ flags, readBlock: blockReader(() => state.kv) })
    machine.finishLoad()
    machine.applyConfiguration(1, 1, encodeConfiguration(founded(3)))
    if (flags.length > 0) activateAll(machine)
    for (let at = 0; at < values; at++) {
      const builder = new EntryBuilder()
      builder.add(putCommand(`k${at}`, new Uint8Array(60_000).fill(at)))
      machine.startEntry(at + 2, 2, builder.finish(0, 0))
      while (machine.step(() => undefined));
      machine.finishEntry()
    }
    const flush = machine.seal()
    if (flush !== undefined) {
      await state.write(flush.changes)
      machine.flushed(flush)
    }
    return new SnapshotPeer(id, time, state, machine, seed)
  }

  private constructor(id: number, time: ManualClock, state: StateDirectory, machine: Machine, seed: number) {
    this.id = id
    this.time = time
    this.state = state
    this.machine = machine
    const { appliedIndex: index, appliedTerm: term, revision } = machine
    const position = { index, term, revision, configuration: founded(3) }
    this.flusher = {
      durable: position,
      isIntact: true,
      flushAll: () => Promise.resolve(this.flusher.isIntact),
      snapshot: () => Promise.resolve({ position, view: state.snapshot() }),
    }
    this.snapshots = this.begin(seed)
  }

  /** Runs the event loop turn that follows the arrival of a state. */
  turn(): void {
    for (const run of this.nextTurn.splice(0)) run()
  }

  /** Restarts the process, which forgets all transfers in progress. */
  begin(seed: number): Snapshots {
    const random = seededRandom(seed)
    const scheduler = { after: (_ms: number, run: () => void) => void this.nextTurn.push(run) }
    const ports = {
      clock: this.time,
      scheduler,
      crypto: nodeCrypto,
      logger: silentLogger,
      metrics: silentMetrics,
      random,
    }
    this.snapshots = new Snapshots({
      ports: ports as unknown as ReplicaPorts,
      selfId: this.id,
      flusher: this.flusher as unknown as Flusher,
      state: this.state,
      newMachine: (readBlock) => new Machine({ readBlock }),
      batchBytes: 100_000,
      sendChunk: (to, parts) => {
        if (this.open) this.out.push({ to, kind: frameKinds.snapshotChunk, payload: Buffer.concat(parts) })
        return this.open
      },
      send: (to, _channel, kind, payload) => {
        if (this.open) this.out.push({ to, kind, payload })
        return this.open
      },
      buffered: () => 0,
      askable: () => this.linked.filter((id) => id !== this.id),
      received: (state) => {
        this.received.push(state)
        if (this.accepts) this.snapshots.accepted(state.machine.appliedIndex)
      },
      damaged: (error) => void this.unable.push(error),
      unable: (error) => void this.unable.push(error),
      finished: (to, ok) => void this.finished.push(`${to} ${ok ? 'taken' : 'not taken'}`),
      delivered: (to, index) => void this.delivered.push([to, index]),
      isShort: () => false,
      term: () => this.term,
    })
    return this.snapshots
  }
}

/** Delivers frames both ways until nothing moves, at most `most` of them. Returns how many chunks were delivered. */
export async function exchange(ends: readonly SnapshotPeer[], most = Infinity): Promise<number> {
  let chunks = 0
  for (let idle = 0, left = most; idle < 3 && left > 0;) {
    await settled()
    const from = ends.find((end) => end.out.length > 0)
    if (from === undefined) {
      idle++
      continue
    }
    idle = 0
    left--
    const { to, kind, payload } = from.out.shift() as Frame
    const target = ends[to - 1]?.snapshots
    if (kind === frameKinds.snapshotChunk) {
      chunks++
      target?.chunk(ends.indexOf(from) + 1, payload)
    } else target?.control(ends.indexOf(from) + 1, payload)
  }
  return chunks
}

/** Creates a sender with `values` large values, an empty receiver, and their clock. */
export const senderAndReceiver = async (values = 20): Promise<[SnapshotPeer, SnapshotPeer, ManualClock]> => {
  const time = new ManualClock()
  return [await SnapshotPeer.make(1, time, values), await SnapshotPeer.make(2, time, 0), time]
}

/** The state that was received is the sender's, and can be used. */
export const isSame = async (from: SnapshotPeer, to: SnapshotPeer): Promise<void> => {
  const [taken] = to.received
  expect(hashText((taken as ReceivedState).machine.stateHash())).toBe(hashText(from.machine.stateHash()))
  await taken?.replacement.commit()
}
