/**
 * Corrupts a LevelDB table so that the node can detect it. A table also holds overwritten versions of records, which
 * are never read, at offsets that depend on when the node flushed. A node only notices a flipped byte that changes what
 * LevelDB returns.
 */
import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { CheckFailed, expect, root } from '../harness/index.ts'
import { damageFile, flipByte, offset } from './files.ts'
import type { Damage } from './files.ts'

const stepBytes = 61

const printDigest = `
  const db = new (require('classic-level').ClassicLevel)(process.argv[1], { keyEncoding: 'hex', valueEncoding: 'hex' })
  db.iterator().all().then((records) => console.log(require('node:crypto').hash('sha256', JSON.stringify(records))))`

/** Like `damageFile`, but advances the offset of a flip until it hits a byte that is in use. */
export async function damageTable(path: string, damage: Damage): Promise<string> {
  if (damage === 'remove' || damage === 'truncate') return damageFile(path, damage)
  const intact = await digestOfRecords(path)
  expect(intact !== '', `the database of ${path} cannot be read before the damage`)
  const { size } = statSync(path)
  for (let at = offset(path, size, damage); at < size; at += stepBytes) {
    if ((await digestOfRecords(path, at)) !== intact) return flipByte(path, at)
  }
  throw new CheckFailed(`no flipped byte of ${path} changes a record`)
}

/**
 * Hashes the records of a copy of the table's database. Uses a child process, since LevelDB may crash. Empty if reading
 * fails.
 */
async function digestOfRecords(table: string, flippedAt?: number): Promise<string> {
  const copy = mkdtempSync(join(tmpdir(), 'nitrostate-table-'))
  try {
    cpSync(dirname(table), copy, { recursive: true, filter: (path) => !basename(path).startsWith('values-') })
    if (flippedAt !== undefined) flipByte(join(copy, basename(table)), flippedAt)
    const reading = promisify(execFile)(process.execPath, ['-e', printDigest, copy], { cwd: root })
    return await reading.then(
      ({ stdout }) => stdout,
      () => '',
    )
  } finally {
    rmSync(copy, { recursive: true })
  }
}
