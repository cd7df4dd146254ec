/**
 * Stores the membership history of a BFT cluster in the file `epochs` of the data directory, which is written before any
 * data of a new epoch.
 *
 *   u32 magic, proof (`src/proofs/epochs.ts`), u32 checksum of the preceding bytes (base checksum32)
 */
import { ByteReader, ByteWriter, NitroError, checksum32, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { Epochs } from '../../proofs/member-history.ts'
import type { EpochsPorts } from '../../proofs/index.ts'
import { epochsFile } from '../data/vote-log-files.ts'
import type { Founder } from '../members/configuration.ts'

const magic = 0x3145534e

/** Loads the epochs of a data directory. `founders` is the founding list, if this member is a founder. Throws `LogDamaged`. */
export async function openEpochs(
  files: Files,
  directory: string,
  founders: readonly Founder[] | undefined,
  ports: EpochsPorts,
): Promise<Epochs> {
  const bytes = await files.readFile(`${directory}/${epochsFile}`)
  if (bytes === undefined && founders !== undefined) return Epochs.found(founders, ports)
  const end = (bytes?.length ?? 0) - 4
  if (bytes === undefined || end < 4 || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end))
    throw new NitroError(
      'LogDamaged',
      `the file ${epochsFile} in ${directory} is missing or damaged; replace this member`,
    )
  return Epochs.read(bytes.subarray(4, end), ports)
}

/** Writes the file durably. */
export function saveEpochs(files: Files, directory: string, { proof }: Epochs): Promise<void> {
  const writer = new ByteWriter(2048)
  writer.u32(magic)
  writer.raw(proof)
  writer.u32(checksum32(writer.view()))
  return replaceFile(files, directory, epochsFile, writer.take())
}
