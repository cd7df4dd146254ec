/**
 * The format of `export` and `import`: one JSON object on each line, `{"key": ..., "value": ...}`. Bytes that are not text
 * are in base64, under `key64` and `value64`. The format is for people, jq and other programs. For backups use a snapshot,
 * because only a snapshot keeps revisions.
 */
import { NitroError, messageOf } from '../../base/index.ts'
import { bytesMember, displayBytes, isBase64 } from './bytes-text.ts'
import { truncate } from './table.ts'

/** One line, including its newline. */
export function dumpLine(key: Uint8Array, value: Uint8Array): string {
  return `${JSON.stringify({ ...bytesMember('key', key), ...bytesMember('value', value) })}\n`
}

/** A parsed line. */
export interface DumpRecord {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/**
 * The accepted JSON members. The last four come from `range -o json` and are ignored, because every write assigns them
 * again.
 */
const allowedMembers: ReadonlySet<string> = new Set([
  'key',
  'key64',
  'value',
  'value64',
  'createRevision',
  'modRevision',
  'version',
  'lease',
])

const sample = '{"key":"config/mode","value":"blue"}'

/**
 * Parses the record that begins at line number `line`. Throws `InvalidArgument`, which names the line, and the key if
 * there is one.
 */
export function parseDump(text: string, line: number): DumpRecord {
  let record: unknown
  try {
    record = JSON.parse(text)
  } catch (error) {
    const reason = `line ${line} is not JSON: ${messageOf(error)}; expected a record such as ${sample}`
    throw new NitroError('InvalidArgument', reason, { cause: error })
  }
  if (typeof record !== 'object' || record === null || Array.isArray(record)) {
    throw new NitroError('InvalidArgument', `line ${line} is not a JSON object such as ${sample}`)
  }
  const members = record as Readonly<Record<string, unknown>>
  const key = bytesOf(members, 'key', () => `line ${line}`)
  const where = (): string => recordLocation(line, key)
  const unknown = Object.keys(members).find((name) => !allowedMembers.has(name))
  if (unknown !== undefined) {
    throw new NitroError(
      'InvalidArgument',
      `${where()}: "${unknown}" has no meaning here; a record is a key and a value`,
    )
  }
  return { key, value: bytesOf(members, 'value', where) }
}

/** Describes the location of a record for error messages. */
export function recordLocation(line: number, key: Uint8Array): string {
  return `line ${line}, key "${truncate(displayBytes(key), 60)}"`
}

function bytesOf(members: Readonly<Record<string, unknown>>, name: string, where: () => string): Uint8Array {
  const text = members[name]
  const encoded = members[`${name}64`]
  const one = text === undefined ? encoded : text
  if (one !== undefined && typeof one !== 'string') {
    const given = text === undefined ? `${name}64` : name
    throw new NitroError('InvalidArgument', `${where()}: "${given}" must be a string, not ${kindOf(one)}`)
  }
  if (typeof one !== 'string' || (text !== undefined && encoded !== undefined)) {
    throw new NitroError('InvalidArgument', `${where()} needs either "${name}" or "${name}64", a string`)
  }
  if (text !== undefined) return Buffer.from(one, 'utf8')
  if (!isBase64(one)) {
    throw new NitroError('InvalidArgument', `${where()}: "${name}64" is not base64`)
  }
  return Buffer.from(one, 'base64')
}

/** The JSON type of a value. */
function kindOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'an array'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}
