/** What the signatures of a co-signed command cover, and when they are enough. */
import { ByteWriter, faultyOf } from '../../../base/index.ts'
import type { Crypto } from '../../../base/index.ts'
import type { CosignedCommand } from '../../../execution/index.ts'
import type { Configuration } from '../members/configuration.ts'

/** The bytes that each member signs. */
export function cosignedText(crypto: Crypto, clusterId: Uint8Array, command: CosignedCommand): Uint8Array {
  const writer = new ByteWriter(128)
  writer.string('nitrostate cosigned 1')
  writer.raw(clusterId)
  writer.uint(command.membersVersion)
  writer.uint(command.stateVersion)
  writer.string(command.method)
  writer.raw(crypto.sha256(command.args))
  return writer.take()
}

/** f + 1: so many members include an honest one. */
export function signersNeeded({ members }: Configuration): number {
  return faultyOf(members.length) + 1
}
