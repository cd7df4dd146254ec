/** Finds, counts and verifies the signed frames among commands, for members that take, vote on and apply them. */
import { ByteReader } from '../../../base/index.ts'
import type { Signatures } from '../../../base/index.ts'
import { bodyOf, builtins, decodeFrameCommand, frameTextToSign, isFrameCommand } from '../../../execution/index.ts'
import type { SignedFrame } from '../../../execution/index.ts'

/** Every voter verifies a signature for each frame of a batch. */
export const framesPerBatch = 64

/** The encoded frames of a well-formed entry by their positions; undefined if it has none. */
export function framesIn(entry: Uint8Array): ReadonlyMap<number, Uint8Array> | undefined {
  const body = bodyOf(entry)
  const reader = new ByteReader(body)
  let frames: Map<number, Uint8Array> | undefined
  for (let position = 0; reader.remaining > 0; position++) {
    const at = reader.pass(reader.u32())
    if (body[at + 1] !== builtins.signed) continue
    const command = body.subarray(at, reader.at)
    if (isFrameCommand(command)) (frames ??= new Map()).set(position, command)
  }
  return frames
}

/** How many commands of an entry this one counts as. Throws `MalformedFrame`. */
export function commandsIn(command: Uint8Array): number {
  return isFrameCommand(command) ? decodeFrameCommand(command).commands.length : 1
}

/** Whether the key in a frame has signed it for this cluster. The machine checks whose key that is. */
export function isSignedFor(clusterId: Uint8Array, frame: SignedFrame, signatures: Signatures): boolean {
  return signatures.verify(frame.publicKey, frameTextToSign(clusterId, frame.body), frame.signature)
}
