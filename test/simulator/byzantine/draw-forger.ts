/**
 * A simulated Byzantine member that sends the commands of draws (the random beacon) with harmful arguments, in its own name
 * and in the names of others. False dealings and signatures come from its ports (`../ports/draw-ports.ts`).
 */
import { ByteWriter, concatBytes, emptyBytes, encodeValue, sharedSignatureBytes, utf8 } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { EntryBuilder, encodeCommand, statementSignatureBytes } from '../../../execution/index.ts'
import type { Ceremony } from '../../../execution/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import { nextDrawName } from '../ports/draw-ports.ts'
import { batchOf } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'
import { periodically } from './hostile-batches.ts'

/** The commands that voters refuse are rare, because each costs the forger its links. */
const refusedRate = 0.15

export function drawForger(byzantine: ByzantineMember): ByzantineBehaviour {
  const { adversary, random } = byzantine
  return periodically(byzantine, 300, (view) => {
    const { ceremony } = adversary.draws
    if (!adversary.isActive || ceremony === undefined) return
    const name = utf8(nextDrawName(adversary.draws))
    const commands = random.chance(refusedRate)
      ? random.pick(leaderCommands(ceremony, byzantine.maker, name))
      : (ceremony.schedule?.members ?? []).map((by) => statementBy(by, ceremony, byzantine))
    const builder = new EntryBuilder()
    for (const one of commands) builder.add(one)
    const batch = batchOf(builder.finish(0, 0), view, byzantine)
    const requests = [
      { kind: 'ask', id: 0, round: ceremony.shared?.round ?? 0, names: [name] },
      { kind: 'relay', names: [name] },
      { kind: 'order', order: random.bytes(64) },
    ]
    const request = encodeValue(random.pick<ValueMap>(requests))
    for (const to of byzantine.peers) {
      byzantine.sendBatch(to, batch)
      byzantine.sendFrame(to, frameKinds.draws, request)
    }
  })
}

/** Votes for a new key, wants a round for another cluster, reports a lost share, or spoils a phase. */
function statementBy(by: number, { keys, round, rounds, shared }: Ceremony, { random }: ByzantineMember): Uint8Array {
  const junk = random.bytes(random.pick([0, 64, 192]))
  const phase = { round: rounds, phase: round?.phase ?? 'enter' }
  const dealing = { commitments: junk, proof: emptyBytes, sealed: [junk], shares: [junk] }
  return random.pick([
    statement('want', { by, replaces: keys }),
    statement('want', { by, cluster: junk, rounds, lost: random.pick([0, shared?.round ?? 0]) }),
    statement('speak', { by, ...phase, ...dealing, keys: junk, deals: true, unable: '', good: [by] }),
  ])
}

/** Makes a key for itself alone, cuts a phase short, or draws a name and settles it at once. */
function leaderCommands({ cluster, keys, round, rounds }: Ceremony, by: number, name: Uint8Array): Uint8Array[][] {
  const drawn = [{ name, signature: new Uint8Array(sharedSignatureBytes) }]
  return [
    [statement('begin', { by, cluster, round: rounds + 1, members: [by], isNew: true })],
    [statement('close', { by, round: rounds, phase: round?.phase ?? 'enter' })],
    [command('draw', name), statement('settle', { by, key: keys, drawn })],
  ]
}

function statement(method: string, fields: ValueMap): Uint8Array {
  return command(method, concatBytes([new Uint8Array(statementSignatureBytes), encodeValue(fields)]))
}

function command(method: string, args: Uint8Array): Uint8Array {
  const writer = new ByteWriter(256)
  encodeCommand(writer, { program: 'nitro draws', method, args })
  return writer.take()
}
