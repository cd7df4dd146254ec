/**
 * Implements the distributed double barrier of `sync.enter`. Participants proceed when enough of them have entered, and
 * `leave` resolves when all have left.
 *
 * Each participant holds a shared grant and reads the history from its own grant onward. It therefore sees the moment
 * at which the count was reached, even if some participants have left since.
 */
import { decodeRangeResult, decodeSyncKey, encodeRangeArgs, syncRange } from '../../execution/codec.ts'
import { waitRules } from '../api/codec.ts'
import type { Together, WaitOptions } from '../api/index.ts'
import { withinLimits } from '../waiting/index.ts'
import { untilConfirmed } from './confirmed-wait.ts'
import type { KeyEntries } from './confirmed-wait.ts'
import { followEntries } from './entries.ts'
import type { Grant } from './grant.ts'
import { watchKeys } from './key-watch.ts'
import { GrantHandle } from './locks.ts'
import type { SyncPorts } from './ports.ts'

/** Waits until `count` participants are in. Gives the grant back if that fails. */
export async function enterTogether(
  ports: SyncPorts,
  grant: Grant,
  count: number,
  limits: WaitOptions,
): Promise<Together> {
  try {
    return await withinLimits(ports.scheduler, limits, async (signal) => {
      const either = signal === undefined ? grant.signal : AbortSignal.any([signal, grant.signal])
      return new Participant(ports, grant, await untilOpen(ports, grant, count, either))
    })
  } catch (error) {
    await grant[Symbol.asyncDispose]()
    throw error
  }
}

/** Resolves when the barrier opens, with the sequences of the participants that are in. */
async function untilOpen(ports: SyncPorts, grant: Grant, count: number, signal: AbortSignal): Promise<Set<number>> {
  const range = syncRange(grant.resource)
  if (ports.doubtWatches !== undefined) {
    const isOver = ({ size }: KeyEntries): boolean => size >= count
    const entries = await untilConfirmed(ports, { range, signal, isOver, everSince: grant.token })
    return new Set([...entries.values()].map(({ key }) => decodeSyncKey(key)?.sequence ?? 0))
  }
  const args = encodeRangeArgs({ ...range, revision: grant.token, keysOnly: true, limit: 0 })
  const { records } = decodeRangeResult(await ports.engine.query('kv', 'range', args, { signal }))
  const inside = new Set(records.map(({ key }) => decodeSyncKey(key)?.sequence ?? 0))
  if (inside.size >= count) return inside
  await watchKeys(ports.engine, range, grant.token + 1, signal, ({ key, kind }) => {
    const sequence = decodeSyncKey(key)?.sequence ?? 0
    if (kind === 'delete') inside.delete(sequence)
    else inside.add(sequence)
    return inside.size >= count
  })
  return inside
}

class Participant extends GrantHandle implements Together {
  private readonly ports: SyncPorts
  private readonly others: ReadonlySet<number>

  constructor(ports: SyncPorts, grant: Grant, together: Set<number>) {
    super(grant)
    this.ports = ports
    together.delete(grant.sequence)
    this.others = together
  }

  async leave(options: WaitOptions = {}): Promise<void> {
    waitRules.check(options, 'leave')
    await withinLimits(this.ports.scheduler, options, (signal) => this.leaveWithOthers(signal))
  }

  private async leaveWithOthers(signal: AbortSignal | undefined): Promise<void> {
    await this.grant.give({ signal })
    const { others } = this
    await followEntries(this.ports, this.grant.resource, signal ?? new AbortController().signal, (entries) => {
      for (const sequence of others) if (entries.has(sequence)) return false
      return true
    })
  }
}
