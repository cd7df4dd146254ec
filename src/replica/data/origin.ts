/** The file in which a member of a restored cluster keeps the point that it was restored from. Continuous backup reads it. */
import { fromLatin1, hex, latin1, replaceFile } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { decodeConfiguration } from '../members/configuration.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

/** The cluster of a backup, with its id in hexadecimal, and the log index of that backup. */
export interface Origin {
  readonly clusterId: string
  readonly index: number
}

/** `seed` holds the backup. One that was converted from etcd belongs to no cluster. */
export async function saveOrigin(ports: ReplicaPorts, directory: string, seed: Machine): Promise<void> {
  if (seed.configuration.length === 0) return
  const clusterId = hex(decodeConfiguration(seed.configuration).clusterId)
  await writeOrigin(ports, directory, { clusterId, index: seed.appliedIndex })
}

export async function writeOrigin({ crypto, files }: ReplicaPorts, directory: string, origin: Origin): Promise<void> {
  const line = `${origin.clusterId} ${origin.index}`
  await replaceFile(files, directory, 'origin', fromLatin1(`${line} ${crypto.crc32(fromLatin1(line))}`))
}

/** Undefined if the file is missing or damaged. */
export async function readOrigin({ crypto, files }: ReplicaPorts, directory: string): Promise<Origin | undefined> {
  const bytes = await files.readFile(`${directory}/origin`)
  const [clusterId = '', index, checksum] = bytes === undefined ? [] : latin1(bytes).split(' ')
  const isIntact = crypto.crc32(fromLatin1(`${clusterId} ${index}`)) === Number(checksum)
  return isIntact ? { clusterId, index: Number(index) } : undefined
}
