/** The simulated keys of users, operators and made-up members. A key depends only on its name. */
import { ByteWriter, concatBytes, utf8 } from '../../../base/index.ts'
import { encodeCommand, encodeFrameBody, encodeFrameCommand, frameTextToSign } from '../../../execution/index.ts'
import type { Command } from '../../../execution/index.ts'
import type { ProofPorts } from '../../../src/proofs/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { signatureOf, simulatedSignatures } from '../../../src/testing/ports/keys.ts'

export const sha256 = (data: Uint8Array): Uint8Array => nodeCrypto.sha256(data)

export const proofs: ProofPorts = { crypto: { sha256 }, verify: simulatedSignatures.verify }

/** 64 bytes. */
export function keyOf(name: string): Uint8Array {
  const half = sha256(utf8(name))
  return concatBytes([half, half])
}

/** The user who helps the Byzantine members. */
export const accomplice = 'mallory'

/** The key that liars try to give to other users at times when they must fail. */
export const stolenKey = keyOf('stolen')

/** The key that they give to a user while they still can. */
export const plantedKey = keyOf('planted')

export function encoded(command: Command): Uint8Array {
  const writer = new ByteWriter(command.args.length + 64)
  encodeCommand(writer, command)
  return writer.take()
}

export function frameOf(
  clusterId: Uint8Array,
  user: string,
  commands: readonly Uint8Array[],
  publicKey = keyOf(user),
): Uint8Array {
  const body = encodeFrameBody({ user, publicKey, commands })
  return encodeFrameCommand(body, signatureOf(publicKey, frameTextToSign(clusterId, body)))
}
