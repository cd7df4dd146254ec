/**
 * The arguments of `system.cosigned`, which carries a command that several BFT members have signed.
 *
 *   u8 method, uint members' version, uint state's version, blob arguments, uint count, {uint member, 64 bytes}*
 */
import { ByteWriter, NitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'

/** The methods that can be co-signed. The position is the number in the log. */
const cosignedMethods = ['fold', 'hold', 'settle'] as const
/** The name of a method that can be co-signed. */
export type CosignedMethod = (typeof cosignedMethods)[number]

const signatureBytes = 64
const signaturesMax = 100

/** What the members sign. The command has effect only while both versions are current, so it can't be replayed later. */
export interface CosignedCommand {
  readonly method: CosignedMethod
  /** See `membersVersionOf`. */
  readonly membersVersion: number
  /** The version of the part of the state that the signers have checked. */
  readonly stateVersion: number
  readonly args: Uint8Array
}

/** A command with the signatures of members, who are named by their ids. */
export interface Cosigned extends CosignedCommand {
  readonly signatures: readonly { readonly signer: number; readonly signature: Uint8Array }[]
}

/** Encodes the arguments of `system.cosigned`. */
export function encodeCosigned({ method, membersVersion, stateVersion, args, signatures }: Cosigned): Uint8Array {
  const writer = new ByteWriter(args.length + 512)
  writer.u8(cosignedMethods.indexOf(method))
  writer.uint(membersVersion)
  writer.uint(stateVersion)
  writer.blob(args)
  writer.uint(signatures.length)
  for (const { signer, signature } of signatures) {
    writer.uint(signer)
    writer.raw(signature)
  }
  return writer.take()
}

/** Reads to the end. The result has views into the reader's bytes. Throws `MalformedFrame`. */
export function decodeCosigned(reader: ByteReader): Cosigned {
  const method = cosignedMethods[reader.u8()]
  if (method === undefined) throw new NitroError('MalformedFrame', 'this method cannot be co-signed')
  const command = { method, membersVersion: reader.uint(), stateVersion: reader.uint(), args: reader.blob() }
  const length = reader.uint()
  if (length > signaturesMax) throw new NitroError('MalformedFrame', `a command with ${length} signatures`)
  const signatures = Array.from({ length }, () => ({ signer: reader.uint(), signature: reader.raw(signatureBytes) }))
  reader.finish()
  return { ...command, signatures }
}
