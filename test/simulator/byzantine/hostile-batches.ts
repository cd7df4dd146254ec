/**
 * Simulated Byzantine members that craft their own batches: one activates a flag (feature gate) too early, and one
 * overloads its peers.
 */
import { ByteWriter, flagNumbers } from '../../../base/index.ts'
import { EntryBuilder, encodeCommand, maxEntryCommands, writeProgramSet } from '../../../execution/index.ts'
import { batchesPerBlock } from '../../../src/replica/simplex/index.ts'
import { batchOf, idOf } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

class UnlimitedEntryBuilder extends EntryBuilder {
  override fits(): boolean {
    return true
  }
}

/** An entry with `count` copies of a command. */
function entryOf(count: number, program: string, method: string, args: Uint8Array): Uint8Array {
  const command = new ByteWriter(64)
  encodeCommand(command, { program, method, args })
  const builder = new UnlimitedEntryBuilder()
  for (let left = count; left > 0; left--) builder.add(command.view())
  return builder.finish(0, 0)
}

/** Attacks at the first vote of a view, with pauses in between. */
export function periodically(
  { adversary }: ByzantineMember,
  pauseMs: number,
  attack: (view: number) => void,
): ByzantineBehaviour {
  let view = 0
  let nextMs = 0
  return {
    onMessage(message) {
      if (message.type !== 'vote' || message.vote.view <= view) return
      view = message.vote.view
      if (adversary.nowMs < nextMs) return
      nextMs = adversary.nowMs + pauseMs
      attack(view)
    },
  }
}

/** Switches the newest flag on, whether or not all members have it. */
export function activator(byzantine: ByzantineMember): ByzantineBehaviour {
  const args = new ByteWriter(16)
  writeProgramSet(args, { programs: [], flags: [flagNumbers.safeDefaults] })
  const entry = entryOf(1, 'system', 'activate', args.take())
  return periodically(byzantine, 1_000, (view) => {
    const batch = batchOf(entry, view, byzantine)
    for (const to of byzantine.peers) byzantine.sendBatch(to, batch)
  })
}

/** Sends a batch with too many commands, fills blocks with batches of its own, and requests one large batch over and over. */
export function overloader(byzantine: ByzantineMember): ByzantineBehaviour {
  const empty = new EntryBuilder().finish(0, 0)
  const tooMany = entryOf(maxEntryCommands + 1, 'none', 'run', new Uint8Array(0))
  const large = entryOf(1, 'none', 'run', new Uint8Array(16 << 10))
  return periodically(byzantine, 2_000, (view) => {
    if (!byzantine.adversary.isActive || byzantine.peers.length === 0) return
    const bait = batchOf(large, view, byzantine)
    const batches = [bait, batchOf(tooMany, view, byzantine)]
    for (const to of byzantine.peers) {
      for (const batch of batches) byzantine.sendBatch(to, batch)
      // Each member gets different batches, so they fill the next block of every leader.
      for (let left = batchesPerBlock; left > 0; left--) byzantine.sendBatch(to, batchOf(empty, view, byzantine))
    }
    byzantine.request(
      byzantine.random.pick(byzantine.peers),
      Array.from({ length: 256 }, () => idOf(bait)),
    )
  })
}
