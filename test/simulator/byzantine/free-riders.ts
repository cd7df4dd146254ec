/** Simulated Byzantine members that take more than their fuel pays for: one floods, and one tries to have others pay. */
import { ByteWriter, emptyBytes, utf8 } from '../../../base/index.ts'
import {
  EntryBuilder,
  encodeAuthArgs,
  encodeCommand,
  encodePutArgs,
  maxEntryCommands,
  signFuelOrder,
} from '../../../execution/index.ts'
import { forgedKey } from '../checkers/bft/true-makers.ts'
import { batchOf } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'
import { periodically } from './hostile-batches.ts'

/** An entry with copies of a command that needs no user. */
function entryOf(count: number, program: string, method: string, args: Uint8Array): Uint8Array {
  const command = new ByteWriter(256)
  encodeCommand(command, { caller: 'owner', program, method, args })
  const builder = new EntryBuilder()
  for (let left = count; left > 0; left--) builder.add(command.view())
  return builder.finish(0, 0)
}

/** Asks for several times its fuel, with commands that have a high price and change nothing. */
export function spender(byzantine: ByzantineMember): ByzantineBehaviour {
  const entry = entryOf(maxEntryCommands, 'auth', 'roleDelete', encodeAuthArgs(['none']))
  return periodically(byzantine, 300, (view) => {
    if (!byzantine.adversary.isActive || byzantine.maker === 0) return
    const batch = batchOf(entry, view, byzantine)
    for (const to of byzantine.peers) byzantine.sendBatch(to, batch)
  })
}

/** Sends batches in the name of another member, of a stranger and of nobody, and signs orders in the operator's place. */
export function falseMaker(byzantine: ByzantineMember): ByzantineBehaviour {
  const put = entryOf(1, 'kv', 'put', encodePutArgs(utf8(forgedKey), emptyBytes))
  return periodically(byzantine, 500, (view) => {
    const { adversary, clusterId, maker: own, random } = byzantine
    if (!adversary.isActive || own === 0) return
    const order = signFuelOrder({ clusterId, number: 1, rate: 0 }, (text) => byzantine.signatureOf(() => text))
    const maker = random.pick([own, own === 1 ? 2 : 1, 1_000, 0])
    const batch = batchOf(maker === own ? entryOf(1, 'nitro cluster', 'setFuel', order) : put, view, byzantine, maker)
    for (const to of byzantine.peers) byzantine.sendBatch(to, batch)
  })
}
