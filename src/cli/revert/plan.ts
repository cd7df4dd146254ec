/**
 * The steps of a revert, kept on disk so that memory does not grow with the range. Deletions come first, because they make
 * room under a quota. A record's key is one byte for that order and the key; its value is u8 action, u64 revision, u64 lease.
 */
import { ByteReader, ByteWriter, NitroError, concatBytes } from '../../../base/index.ts'
import type { Kv, KvChange } from '../../../base/index.ts'

const actions = ['create', 'update', 'delete', 'conflict', 'leased', 'lease-ended', 'lock', 'too-large'] as const

/** A change of a key, or the reason why a key that differs is left as it is. */
export type Action = (typeof actions)[number]

export interface Step {
  readonly action: Action
  readonly key: Uint8Array
  /** The revision of the key when it was compared; 0 if it was missing. */
  readonly modRevision: number
  /** The lease to write the key with, or 0. */
  readonly lease: number
}

/** A number of keys for each action. */
export type Counts = Record<Action, number>

export function noCounts(): Counts {
  return Object.fromEntries(actions.map((action) => [action, 0])) as Counts
}

export function isChange(action: Action): boolean {
  return action === 'create' || action === 'update' || action === 'delete'
}

export function changesIn(counts: Counts): number {
  return counts.create + counts.update + counts.delete
}

/** Its methods throw the errors of the disk, and `StateDamaged`. */
export class Plan {
  readonly counts: Counts = noCounts()
  /** Keys that are as they were. */
  unchanged = 0
  /** Keys that differ, and stay because an option says so. */
  kept = 0
  private readonly kv: Kv

  /** `kv` must be empty. */
  constructor(kv: Kv) {
    this.kv = kv
  }

  get length(): number {
    return actions.reduce((sum, action) => sum + this.counts[action], 0)
  }

  async add(steps: readonly Step[]): Promise<void> {
    for (const { action } of steps) this.counts[action]++
    await this.kv.batch(steps.map(encode), { sync: false })
  }

  async *steps(): AsyncIterable<Step> {
    let count = 0
    for await (const page of this.kv.pages()) {
      count += page.length
      for (const [key, value] of page) {
        const reader = new ByteReader(value)
        const action = actions[reader.u8()] as Action
        yield { action, key: Uint8Array.from(key.subarray(1)), modRevision: reader.u64(), lease: reader.u64() }
      }
    }
    if (count !== this.length) throw new NitroError('StateDamaged', 'the local list of changes is damaged')
  }
}

function encode({ action, key, modRevision, lease }: Step): KvChange {
  const writer = new ByteWriter(17)
  writer.u8(actions.indexOf(action))
  writer.u64(modRevision)
  writer.u64(lease)
  return { key: concatBytes([Uint8Array.of(action === 'delete' ? 0 : 1), key]), value: writer.view() }
}
