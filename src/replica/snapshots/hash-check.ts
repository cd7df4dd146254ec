/**
 * Detects diverged replicas by comparing state hashes at run time.
 *
 * At every 1,024th index each node sends its state hash to its peers. The hash on which a majority of voters agree is
 * correct, and a node with another hash must stop serving. With BFT, the correct hash is the one on which f + 1 other
 * voters agree.
 *
 * Too few responses are a result of their own and never count as agreement (etcd's v3.5 post-mortem: failures to
 * compare were taken for passes).
 */
import { ByteReader, ByteWriter, NitroError, hex } from '../../../base/index.ts'
import type { Configuration } from '../members/configuration.ts'

/** Distance between compared indexes. */
export const hashInterval = 1024

/** The result of comparing the hashes at one index. */
export type HashVerdict = 'agreed' | 'diverged' | 'undecided'

const roundsKept = 8

/** Collects hashes by index, and compares this node's hash with them. */
export class HashCheck {
  /** The reported hashes by node and index. Each node has its own limit, so it can't evict another node's hashes. */
  private readonly reported = new Map<number, Map<number, string>>()
  /** Highest index at which a quorum agreed with this node. */
  agreedIndex = 0

  /**
   * Records the hash of node `from`, and returns the verdict on node `self` at that index. `faultyMax` is f with BFT,
   * and otherwise undefined.
   */
  add(
    index: number,
    from: number,
    hash: Uint8Array,
    self: number,
    voters: readonly number[],
    faultyMax?: number,
  ): HashVerdict {
    if (index % hashInterval !== 0 || index <= this.agreedIndex) return 'undecided'
    this.keep(index, from, hex(hash))
    const mine = this.reported.get(self)?.get(index)
    if (mine === undefined) return 'undecided'
    const counts = new Map<string, number>()
    for (const id of voters) {
      const text = this.reported.get(id)?.get(index)
      if (text !== undefined && (faultyMax === undefined || id !== self)) counts.set(text, (counts.get(text) ?? 0) + 1)
    }
    // Of f + 1 members, at least one is honest.
    const enough = faultyMax === undefined ? Math.floor(voters.length / 2) + 1 : faultyMax + 1
    for (const [text, count] of counts) {
      if (count < enough) continue
      if (text !== mine) return 'diverged'
      this.agreedIndex = index
      return 'agreed'
    }
    return 'undecided'
  }

  private keep(index: number, from: number, text: string): void {
    const rounds = this.reported.get(from) ?? new Map<number, string>()
    this.reported.set(from, rounds.set(index, text))
    while (rounds.size > roundsKept) rounds.delete(Math.min(...rounds.keys()))
  }
}

/** One node's hash at one index, for the wire. */
export function encodeHashNote(index: number, hash: Uint8Array): Uint8Array {
  const writer = new ByteWriter(24)
  writer.u64(index)
  writer.raw(hash)
  return writer.take()
}

/** The inverse of {@link encodeHashNote}. Throws `MalformedFrame`. */
export function decodeHashNote(payload: Uint8Array): { readonly index: number; readonly hash: Uint8Array } {
  const reader = new ByteReader(payload)
  const note = { index: reader.u64(), hash: reader.raw(16).slice() }
  reader.finish()
  return note
}

export interface HashExchangeOptions {
  readonly selfId: number
  readonly members: () => Configuration
  /** Returns f for a cluster of this size; undefined without BFT. */
  readonly faultyAmong?: (members: number) => number | undefined
  readonly send: (to: number, note: Uint8Array) => void
  /** Called when this node's state at `index` differs from the state of a quorum. */
  readonly diverged: (index: number) => void
}

/** Sends and receives hashes, and compares them with {@link HashCheck}. */
export class HashExchange {
  private readonly options: HashExchangeOptions
  private readonly check = new HashCheck()

  constructor(options: HashExchangeOptions) {
    this.options = options
  }

  /** Highest index at which a quorum agreed with this node. */
  get agreedIndex(): number {
    return this.check.agreedIndex
  }

  /** Sends this node's hash at an index to every peer. */
  broadcast(index: number, hash: Uint8Array): void {
    const { selfId, members, send } = this.options
    const note = encodeHashNote(index, hash)
    for (const member of members().members) if (member.id !== selfId) send(member.id, note)
    this.compare(index, selfId, hash)
  }

  /** Takes another node's hash. Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): void {
    const { index, hash } = decodeHashNote(payload)
    this.compare(index, from, hash)
  }

  private compare(index: number, from: number, hash: Uint8Array): void {
    const { selfId, members, diverged, faultyAmong } = this.options
    const { voters } = members().confState
    const verdict = this.check.add(index, from, hash, selfId, voters, faultyAmong?.(voters.length))
    if (verdict === 'diverged') diverged(index)
  }
}

/** The error of a node that stops because its state differs from that of a quorum. */
export function diverged(index: number): NitroError {
  const message = `the state at index ${index} differs from what a quorum has; this node stops serving`
  return new NitroError('StateDiverged', message, { details: { index } })
}
