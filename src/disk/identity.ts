/**
 * Reads and writes the `identity` file of a node's data directory: its name, incarnation, cluster id and founders. The
 * file's existence marks the directory as initialised, so a missing log is then damage and never a first start.
 *
 *   u32 magic, u16 format, body (see `encodeIdentity`), u32 checksum of all before it (base checksum32)
 */
import type { Files } from '../../base/index.ts'
import {
  ByteReader,
  ByteWriter,
  NitroError,
  assert,
  checksum32,
  compareBytes,
  messageOf,
  present,
  replaceFile,
  utf8,
} from '../../base/index.ts'
import { SmallFile } from './small-file.ts'

/**
 * The node's progress towards membership. `new`: nothing yet. `intent`: a founding list is on disk. `member`: in the
 * configuration. `joining`: asking to be admitted.
 */
export type IdentityStage = 'new' | 'intent' | 'member' | 'joining'

export interface IdentityFounder {
  readonly name: string
  /** 16 bytes. */
  readonly incarnation: Uint8Array
  readonly address: string
  /** 64 bytes: the founder's public keys. Either all founders of a list have them, or none. */
  readonly keys?: Uint8Array
}

/** The content of the identity file. */
export interface Identity {
  readonly name: string
  /** 16 random bytes made with the data directory. */
  readonly incarnation: Uint8Array
  /** 32 bytes; undefined until the cluster is known. */
  readonly clusterId: Uint8Array | undefined
  readonly raftId: number | undefined
  /** The founding list, sorted by name; undefined until the founders have agreed. */
  readonly bootstrap: readonly IdentityFounder[] | undefined
  readonly stage: IdentityStage
}

const fileName = 'identity'
const magic = 0x3149534e
/** Format 2 has the keys of the founders. */
const formats = { plain: 1, keyed: 2 } as const
const keysBytes = 64
const stages: readonly IdentityStage[] = ['new', 'intent', 'member', 'joining']

export function encodeIdentity(identity: Identity): Uint8Array {
  assert(identity.incarnation.length === 16, 'an incarnation has 16 bytes')
  const body = new ByteWriter()
  body.u32(magic)
  const isKeyed = identity.bootstrap?.some(({ keys }) => keys !== undefined) === true
  body.u16(isKeyed ? formats.keyed : formats.plain)
  body.string(identity.name)
  body.raw(identity.incarnation)
  body.u8(stages.indexOf(identity.stage))
  body.u8(identity.clusterId === undefined ? 0 : 1)
  if (identity.clusterId !== undefined) {
    assert(identity.clusterId.length === 32, 'a cluster id has 32 bytes')
    body.raw(identity.clusterId)
  }
  body.uint(identity.raftId ?? 0)
  body.u8(identity.bootstrap === undefined ? 0 : 1)
  const founders = identity.bootstrap ?? []
  body.uint(founders.length)
  for (const founder of founders.toSorted((a, b) => compareBytes(utf8(a.name), utf8(b.name)))) {
    body.string(founder.name)
    body.raw(founder.incarnation)
    body.string(founder.address)
    if (isKeyed) body.raw(present(founder.keys, 'the keys of every founder'))
  }
  body.u32(checksum32(body.view()))
  return body.take()
}

function decode(bytes: Uint8Array): Identity {
  const end = bytes.length - 4
  if (end < 6 || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end)) {
    throw new NitroError('MalformedFrame', 'the checksum is wrong')
  }
  const body = new ByteReader(bytes, 0, end)
  if (body.u32() !== magic) throw new NitroError('MalformedFrame', 'not an identity file')
  const found = body.u16()
  if (found !== formats.plain && found !== formats.keyed)
    throw new NitroError('UnsupportedFormat', `the identity file has format ${found}`)
  const name = body.string()
  const incarnation = body.raw(16).slice()
  const stage = stages[body.u8()]
  if (stage === undefined) throw new NitroError('MalformedFrame', 'unknown stage')
  const clusterId = body.u8() === 1 ? body.raw(32).slice() : undefined
  const raftId = body.uint()
  const agreed = body.u8() === 1
  const founders = Array.from({ length: body.uint() }, () => ({
    name: body.string(),
    incarnation: body.raw(16).slice(),
    address: body.string(),
    ...(found === formats.keyed ? { keys: body.raw(keysBytes).slice() } : {}),
  }))
  body.finish()
  const bootstrap = agreed ? founders : undefined
  return { name, incarnation, clusterId, raftId: raftId === 0 ? undefined : raftId, bootstrap, stage }
}

/**
 * The identity in a data directory, or undefined when it has none. Throws `IdentityLost` when the file is damaged,
 * `UnsupportedFormat` when it is of a later version.
 */
export function readIdentity(files: Files, directory: string): Promise<Identity | undefined> {
  return loadIdentity(new SmallFile(files, directory, fileName))
}

/** As {@link readIdentity}, for the member that owns the file. */
export function loadIdentity(file: SmallFile): Promise<Identity | undefined> {
  return file.read((bytes) => decodeIn(file.directory, bytes))
}

function decodeIn(directory: string, bytes: Uint8Array): Identity {
  try {
    return decode(bytes)
  } catch (error) {
    if (error instanceof NitroError && error.code === 'UnsupportedFormat') throw error
    const message = `the identity file in ${directory} is damaged: ${messageOf(error)}`
    throw new NitroError('IdentityLost', message, { details: { directory }, cause: error })
  }
}

/** Writes the identity durably and atomically; the directory is made if it does not exist. */
export async function writeIdentity(files: Files, directory: string, identity: Identity): Promise<void> {
  await files.makeDirectory(directory)
  await replaceFile(files, directory, fileName, encodeIdentity(identity))
}
