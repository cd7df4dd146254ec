/**
 * Hashes the contents of a data directory, to check that a rejected server changed nothing. Files are hashed by their
 * bytes, and databases by their records, since opening a database rewrites its files.
 */
import { createHash } from 'node:crypto'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { ClassicLevel } from 'classic-level'

/** Hashes by path. */
export interface Contents {
  /** Of every file. */
  readonly files: ReadonlyMap<string, string>
  /** Of all records of each database. */
  readonly databases: ReadonlyMap<string, string>
}

/** Reads a directory that no process uses. A copy of each database is opened, below `copies`. */
export async function contentsOf(directory: string, copies: string): Promise<Contents> {
  const files = new Map<string, string>()
  const databases = new Map<string, string>()
  const folders = [directory]
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop()) {
    if (existsSync(join(folder, 'CURRENT'))) databases.set(relative(directory, folder), await recordsOf(folder, copies))
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) folders.push(path)
      else files.set(relative(directory, path), createHash('sha256').update(readFileSync(path)).digest('hex'))
    }
  }
  return { files, databases }
}

/**
 * Returns the changed files outside databases, the databases whose records changed, and separately the databases that
 * were only opened.
 */
export function differences(
  before: Contents,
  after: Contents,
): { readonly changed: string[]; readonly opened: string[] } {
  const inside = (path: string): string | undefined =>
    [...before.databases.keys()].find((database) => path.startsWith(`${database}/`))
  const touched = different(before.files, after.files)
  const records = different(before.databases, after.databases)
  return {
    changed: [...touched.filter((path) => inside(path) === undefined), ...records],
    opened: [...new Set(touched.flatMap((path) => inside(path) ?? []))].toSorted(),
  }
}

function different(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((name) => before.get(name) !== after.get(name))
}

async function recordsOf(database: string, copies: string): Promise<string> {
  const copy = join(copies, 'database')
  cpSync(database, copy, { recursive: true })
  const level = new ClassicLevel<Uint8Array, Uint8Array>(copy, { keyEncoding: 'view', valueEncoding: 'view' })
  const hash = createHash('sha256')
  try {
    for await (const [key, value] of level.iterator())
      hash.update(`${key.length} ${value.length} `).update(key).update(value)
  } finally {
    await level.close()
    rmSync(copy, { recursive: true })
  }
  return hash.digest('hex')
}
