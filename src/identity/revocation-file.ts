/** Stores revocation lists beside an identity file, one line of base64 each, so that a mesh knows them after a restart. */
import { readFile } from 'node:fs/promises'
import { writePrivateFile } from './identity-file.ts'
import { readRevocationList } from './revocation-list.ts'
import type { RevocationList } from './revocation-list.ts'

/** A damaged line gives undefined. Throws the system's error for a file that exists and cannot be read. */
export async function readRevocationFile(identityPath: string): Promise<readonly (RevocationList | undefined)[]> {
  try {
    const lines = (await readFile(pathOf(identityPath), 'utf8')).split('\n').filter((line) => line.trim() !== '')
    return lines.map((line) => readRevocationList(Uint8Array.from(Buffer.from(line, 'base64'))))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}

export function writeRevocationFile(identityPath: string, lists: readonly RevocationList[]): Promise<void> {
  const lines = lists.map(({ bytes }) => `${Buffer.from(bytes).toString('base64')}\n`)
  return writePrivateFile(pathOf(identityPath), lines.join(''))
}

function pathOf(identityPath: string): string {
  return `${identityPath}.revoked`
}
