/**
 * Implements the distributed double barrier of `sync.enter`. Participants proceed when enough of them have entered, and
 * `leave` resolves when all have left.
 *
 * Each participant holds a shared grant and reads the history from its own grant onward. It therefore sees the moment
 * at which the count was reached, even if some participants have left since. The value of a grant is its
 * count as text.
 */
import { decodeRangeResult, decodeSyncEntry, decodeSyncKey, encodeRangeArgs, syncRange } from '../../execution/codec.ts'
import type { KvEntry } from '../../execution/codec.ts'
import { waitRules } from '../api/codec.ts'
import type { Together, WaitOptions } from '../api/index.ts'
import { Reporter, atMost, onAbort, withAnySignal, withinLimits } from '../waiting/index.ts'
import { otherCount } from './cell.ts'
import { untilConfirmed } from './confirmed-wait.ts'
import type { KeyEntries } from './confirmed-wait.ts'
import { followEntries } from './entries.ts'
import type { Grant } from './grant.ts'
import { watchKeys } from './key-watch.ts'
import { GrantHandle } from './locks.ts'
import { text } from './names.ts'
import type { SyncPorts } from './ports.ts'

/** How long a failed wait is held up by giving its grant back. In an outage, that goes on in the background. */
const giveBackMs = 500

/** The round that a node or client has left last. Sequences are revisions, so those of different barriers differ. */
export interface LastRound {
  sequences: readonly number[]
}

/** Waits until `count` participants are in. Gives the grant back if that fails. */
export async function enterTogether(
  ports: SyncPorts,
  grant: Grant,
  count: number,
  limits: WaitOptions,
  last: LastRound,
): Promise<Together> {
  // Participants on one client can get their grants after one of them has left their common round.
  const earlier = last.sequences.includes(grant.sequence) ? [] : last.sequences
  try {
    return await withinLimits(ports.scheduler, limits, async (signal, mustWait) => {
      const together = await withAnySignal([signal, grant.signal], (either) =>
        untilOpen(ports, grant, count, either, mustWait),
      )
      if (together.size - earlier.filter((one) => together.has(one)).length < count) {
        const message =
          'a double barrier has counted participants of its last round; await leave() to keep rounds apart'
        new Reporter(ports.logger).warn(message, { barrier: text(grant.resource.name) })
      }
      onAbort(grant.signal, () => (last.sequences = [...together]))
      return new Participant(ports, grant, together)
    })
  } catch (error) {
    await atMost(ports.scheduler, giveBackMs, grant[Symbol.asyncDispose]())
    throw error
  }
}

/** Resolves when the barrier opens, with the sequences of the participants that are in. */
async function untilOpen(
  ports: SyncPorts,
  grant: Grant,
  count: number,
  signal: AbortSignal,
  mustWait: () => void,
): Promise<Set<number>> {
  const range = syncRange(grant.resource)
  if (ports.doubtWatches !== undefined) {
    const isOver = (entries: KeyEntries): boolean => {
      const isOpen = participants([...entries.values()], count).size >= count
      if (!isOpen) mustWait()
      return isOpen
    }
    const entries = await untilConfirmed(ports, { range, signal, isOver, everSince: grant.token })
    return participants([...entries.values()], count)
  }
  const args = encodeRangeArgs({ ...range, revision: grant.token, limit: 0 })
  const { records } = decodeRangeResult(await ports.engine.query('kv', 'range', args, { signal }))
  const inside = participants(records, count)
  if (inside.size >= count) return inside
  mustWait()
  await watchKeys(ports, range, grant.token + 1, signal, ({ key, entry }) => {
    if (entry === undefined) inside.delete(sequenceOf(key))
    else if (countOf(entry) === count) inside.add(sequenceOf(key))
    return inside.size >= count
  })
  return inside
}

const sequenceOf = (key: Uint8Array): number => decodeSyncKey(key)?.sequence ?? 0

const countOf = ({ value }: KvEntry): number => Number(text(decodeSyncEntry(value).value))

/**
 * The sequences of the entries that have this count. The others belong to participants that are being refused. Throws
 * `CapacityMismatch` if the earliest entry, which comes first, has another count.
 */
function participants(entries: readonly KvEntry[], count: number): Set<number> {
  const theirs = entries[0] === undefined ? count : countOf(entries[0])
  if (theirs !== count) throw otherCount(theirs, count)
  return new Set(entries.filter((entry) => countOf(entry) === count).map(({ key }) => sequenceOf(key)))
}

class Participant extends GrantHandle implements Together {
  private readonly ports: SyncPorts
  private readonly others: ReadonlySet<number>

  constructor(ports: SyncPorts, grant: Grant, together: Set<number>) {
    super(grant)
    this.ports = ports
    this.others = new Set([...together].filter((sequence) => sequence !== grant.sequence))
  }

  async leave(options: WaitOptions = {}): Promise<void> {
    waitRules.check(options, 'leave')
    await withinLimits(this.ports.scheduler, options, (signal, mustWait) => this.leaveWithOthers(signal, mustWait))
  }

  private async leaveWithOthers(signal: AbortSignal | undefined, mustWait: () => void): Promise<void> {
    await this.grant.give({ signal })
    await followEntries(this.ports, this.grant.resource, signal ?? new AbortController().signal, (entries) => {
      if (![...this.others].some((sequence) => entries.has(sequence))) return true
      mustWait()
      return false
    })
  }
}
