/**
 * The storage format of an app's settings, under `\0n` NAMESPACE `/settings/` NAME:
 *
 *   /now                 the current state
 *   /changes/VERSION     the undo record from this version to the previous one; VERSION has 12 digits
 *
 * Each value is a format number, 1, and a canonical map.
 */
import { Fields, NitroError, decodeValue, encodeValue, isNitroError, keyTags } from '../../../../base/index.ts'
import type { Value } from '../../../../base/index.ts'
import { nameOf } from './leaves.ts'
import type { Leaf, Leaves, Path, Undo } from './leaves.ts'

const format = 1
const versionDigits = 12
/** An undo record can contain the whole previous state plus the new paths, and must fit into one store value. */
const bytesMax: number = 512 * 1024

export interface State {
  /** 0 before the first change. */
  readonly version: number
  readonly leaves: Leaves
}

/** A change, as it is kept. */
export interface Change extends Undo {
  readonly version: number
  readonly atMs: number
}

export const noSettings: State = { version: 0, leaves: new Map() }

/** The key prefix of one set of settings. */
export function settingsPrefix(namespace: string, name: string): string {
  return `\0${keyTags.product}${namespace}/settings/${name}/`
}

/** The associated data that binds a secret to its location. */
export function locationOf(prefix: string, path: Path): string {
  return prefix + nameOf(path)
}

export function changeKey(prefix: string, version: number): string {
  return `${prefix}changes/${String(version).padStart(versionDigits, '0')}`
}

/** Throws `LimitExceeded`, and `NotCanonical` for values that can't be encoded. */
export function encodeState({ version, leaves }: State): Uint8Array {
  const bytes = encode({ version, leaves: [...leaves.values()].map(valueOfLeaf) })
  if (bytes.length <= bytesMax) return bytes
  throw new NitroError('LimitExceeded', `the settings would have ${bytes.length} bytes; at most ${bytesMax} are kept`)
}

export function encodeChange({ version, atMs, added, removed }: Change): Uint8Array {
  return encode({ version, atMs, added, removed: removed.map(valueOfLeaf) })
}

/** Throws `MalformedFrame`, or `UnsupportedFormat` for what a later release has written. */
export function decodeState(bytes: Uint8Array): State {
  const fields = decode(bytes)
  const leaves = fields.list('leaves', leafOf).map((leaf) => [nameOf(leaf.path), leaf] as const)
  return { version: fields.count('version'), leaves: new Map(leaves) }
}

/** Throws as {@link decodeState}. */
export function decodeChange(bytes: Uint8Array): Change {
  const fields = decode(bytes)
  return {
    version: fields.count('version'),
    atMs: fields.count('atMs'),
    added: fields.list('added', pathOf),
    removed: fields.list('removed', leafOf),
  }
}

function encode(content: Value): Uint8Array {
  return encodeValue([format, content])
}

function decode(bytes: Uint8Array): Fields {
  try {
    const [version, content] = decodeValue(bytes) as readonly Value[]
    if (version === format) return new Fields(content, 'the settings')
    const message = `the settings have format ${String(version)}; this release reads ${format}`
    throw new NitroError('UnsupportedFormat', message)
  } catch (error) {
    if (isNitroError(error, 'UnsupportedFormat')) throw error
    throw new NitroError('MalformedFrame', 'the key holds no settings', { cause: error })
  }
}

function valueOfLeaf({ path, content }: Leaf): Value {
  return { path, ...content }
}

function leafOf(value: unknown): Leaf {
  const fields = new Fields(value, 'a setting')
  const path = pathOf((value as { readonly path: unknown }).path)
  if (fields.has('sealed')) return { path, content: { sealed: fields.bytes('sealed') } }
  return { path, content: { value: (value as { readonly value: Value }).value } }
}

function pathOf(path: unknown): Path {
  return new Fields({ path }, 'a setting').texts('path')
}
