/**
 * A simulated Byzantine member whose folds (compactions) of documents discard all history, and that wants holds to end
 * without a new base. It asks for signatures, submits its commands without enough of them, and replays those of others.
 */
import { ByteWriter, NitroError } from '../../../base/index.ts'
import { EntryBuilder, encodeCommand, encodeCosigned, forEachCommandOf } from '../../../execution/index.ts'
import type { CosignedCommand } from '../../../execution/index.ts'
import { cosignedText, decodeCosignFrame, faultyOf, isCosigned, readBatch } from '../../../src/replica/simplex/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import { batchOf } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

export function falseFolds(byzantine: ByzantineMember): ByzantineBehaviour {
  const { adversary, random } = byzantine
  let view = 0
  const submitLater = (command: Uint8Array): void =>
    adversary.after(random.between(50, 800), () => {
      const builder = new EntryBuilder()
      builder.add(command)
      const batch = batchOf(builder.finish(0, 0), view, byzantine)
      for (const to of byzantine.peers) byzantine.sendBatch(to, batch)
    })
  return {
    folding: (honest) => ({
      ...honest,
      fold: (source, all) =>
        all ? Promise.reject(new NitroError('Internal', 'it pretends to fail')) : honest.fold(source, true),
    }),
    rewriteFrame(_link, header, payload) {
      const frame = header[1] === frameKinds.cosign ? decodeCosignFrame(payload) : undefined
      if (frame !== undefined && 'command' in frame && random.chance(0.3)) submitLater(forged(byzantine, frame.command))
      return undefined
    },
    onMessage(message) {
      if (message.type === 'vote') view = Math.max(view, message.vote.view)
    },
    onBatch(batch) {
      forEachCommandOf(readBatch(batch, 0, nodeCrypto).entry, (command) => {
        if (isCosigned(command) && random.chance(0.3)) submitLater(command)
      })
    },
  }
}

/** A command that only the Byzantine members have signed: once each, repeatedly, or also under the names of others. */
function forged(byzantine: ByzantineMember, command: CosignedCommand): Uint8Array {
  const { accomplices, adversary, maker, random } = byzantine
  const text = (clusterId: Uint8Array): Uint8Array => cosignedText(nodeCrypto, clusterId, command)
  const own = [maker, ...accomplices.map((one) => one.maker)]
  const needed = Array.from({ length: faultyOf(adversary.memberCount) + 1 }, (_, at) => at + 1)
  const signatures = random.pick([own, needed.map((_, at) => own[at] ?? maker), needed]).map((signer) => {
    const holder = accomplices.find((one) => one.maker === signer) ?? byzantine
    return { signer, signature: holder.signatureOf(text) }
  })
  const writer = new ByteWriter()
  encodeCommand(writer, { program: 'system', method: 'cosigned', args: encodeCosigned({ ...command, signatures }) })
  return writer.take()
}
