/**
 * Keeps a forgotten consumer group from filling the cluster. While room is short, the member that a client asks refuses
 * appends to a stream that a group keeps beyond its `retainBytes`. Burials and offsets are never refused, so the group can catch up.
 */
import { ByteReader, NitroError, fromLatin1, quotedIfNeeded } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import { decodeTxnArgs } from '../../../execution/format/txn-codec.ts'
import { builtins, kvMethods, streamMethods } from '../../../execution/index.ts'
import type { CommandHeader, Machine, StreamOperation, Txn } from '../../../execution/index.ts'
import type { Headrooms } from '../../api/codec.ts'

/** Room is short when live data takes this share of a limit. Caches begin to evict there too. */
const shortLevel = 0.8
const reviewEveryMs = 100

type Overfull = ReturnType<Machine['streams']['overfull']>

export interface BacklogGuardOptions {
  readonly clock: Clock
  readonly machine: () => Machine | undefined
  readonly headroom: { estimate(machine: Machine): Headrooms }
}

export class BacklogGuard {
  private readonly options: BacklogGuardOptions
  private refused: Overfull = new Map()
  private reviewedMs = -Infinity

  constructor(options: BacklogGuardOptions) {
    this.options = options
  }

  /** Throws `NoSpace`, or the error of a user who lacks the permission. `signer` is given for a command of a signed frame. */
  check(command: Uint8Array, header: CommandHeader, signer?: () => string): void {
    const isAppend = header.program === builtins.streams && header.method === streamMethods.append
    if (!isAppend && !(header.program === builtins.kv && header.method === kvMethods.txn)) return
    const machine = this.options.machine()
    if (machine === undefined || machine.streams.count === 0 || this.review(machine).size === 0) return
    const args = new ByteReader(command, header.argsAt, header.argsEnd)
    for (const name of isAppend ? [args.latin1()] : grownBy(decodeTxnArgs(args))) {
      const holder = this.refused.get(name)
      if (holder === undefined) continue
      machine.gate.permission(command, header, signer?.())
      throw refusal(name, holder.group, holder.holds === 'backlog')
    }
  }

  private review(machine: Machine): Overfull {
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - this.reviewedMs < reviewEveryMs) return this.refused
    this.reviewedMs = nowMs
    const overfull = machine.streams.overfull()
    return (this.refused = overfull.size === 0 || this.isShort(machine) ? overfull : new Map())
  }

  private isShort(machine: Machine): boolean {
    const { disk, memory } = this.options.headroom.estimate(machine)
    const quotaBytes = machine.settings.values.quotaBytes || Infinity
    const levels = [disk, memory].map(({ live, history, spare }) => live / Math.max(1, live + history + spare))
    return Math.max(machine.space.bytes / quotaBytes, ...levels) > shortLevel
  }
}

/** The streams that a transaction appends to. A consumer may append to its own stream, or it could not catch up. */
function grownBy(txn: Txn): readonly string[] {
  const operations = streamOperationsOf(txn)
  const namesOf = (wanted: StreamOperation['method']): readonly string[] =>
    operations.filter(({ method }) => method === wanted).map(({ args }) => new ByteReader(args).latin1())
  const consumed = namesOf('move')
  // The same holds for a retry of the stream's dead letters.
  return namesOf('append').filter((name) => !consumed.some((one) => one === name || one.startsWith(`${name}.dead.`)))
}

function streamOperationsOf({ success, failure }: Txn): readonly StreamOperation[] {
  return [...success, ...failure].flatMap((op) => {
    if (op.kind === 'txn') return streamOperationsOf(op.txn)
    return op.kind === 'stream' ? [op] : []
  })
}

function refusal(name: string, group: string, isBacklog: boolean): NitroError {
  const details = { stream: fromLatin1(name), group: fromLatin1(group) }
  const [stream, holder] = [quotedIfNeeded(details.stream), quotedIfNeeded(details.group)]
  const cause = isBacklog
    ? `the group ${holder} keeps ${stream} beyond its retainBytes: let it catch up, or remove it with "nitrostate service stream remove"`
    : `the group ${holder} of ${stream} has more dead letters than retainBytes: "nitrostate service stream retry" or "discard" settles them`
  return new NitroError('NoSpace', `the cluster is short of room, and ${cause}`, { details })
}
