/**
 * Stores the membership history of a BFT cluster in the file `epochs` of the data directory, which is written before any
 * data of a new epoch.
 *
 *   u32 magic, proof (`src/proofs/epochs.ts`), u32 checksum of the preceding bytes (base checksum32)
 */
import { ByteReader, ByteWriter, NitroError, checksum32 } from '../../../base/index.ts'
import { Epochs } from '../../proofs/member-history.ts'
import type { EpochsPorts } from '../../proofs/index.ts'
import type { Founder } from '../members/configuration.ts'
import type { SmallFile } from '../../disk/index.ts'

const magic = 0x3145534e

/** Loads the epochs of a data directory. `founders` is the founding list, if this member is a founder. Throws `LogDamaged`. */
export async function openEpochs(
  file: SmallFile,
  founders: readonly Founder[] | undefined,
  ports: EpochsPorts,
): Promise<Epochs> {
  const damaged = (): never => {
    throw new NitroError(
      'LogDamaged',
      `the file epochs in ${file.directory} is missing or damaged; replace this member`,
    )
  }
  const stored = await file.read((bytes) => {
    const end = bytes.length - 4
    if (end < 4 || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end)) damaged()
    return Epochs.read(bytes.subarray(4, end), ports)
  })
  return stored ?? Epochs.found(founders ?? damaged(), ports)
}

/** Writes the file durably. */
export function saveEpochs(file: SmallFile, { proof }: Epochs): Promise<void> {
  const writer = new ByteWriter(2048)
  writer.u32(magic)
  writer.raw(proof)
  writer.u32(checksum32(writer.view()))
  return file.write(writer.take())
}
