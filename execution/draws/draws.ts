/**
 * The replicated state of draws (the random beacon), stored as reserved keys with the prefix `\0t`:
 *
 *   `n` + name     empty while the draw is pending; then the number of a key (uint) and the signature
 *   `k` + number   a public key
 *   `m` + id       on BFT: empty; its version counts the names that came through this member
 *   `s`            the state of key generation (`Ceremony`), as a canonical value
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  concatBytes,
  decodeValue,
  emptyBytes,
  encodeValue,
  fromLatin1,
  keyTags,
  latin1,
  sharedSignatureBytes,
} from '../../base/index.ts'
import { firstDocumentBlock } from '../documents/documents.ts'
import { drawLimits } from '../format/draw-codec.ts'
import type { SettleStatement } from '../format/draw-codec.ts'
import type { Makers } from '../fuel/makers.ts'
import { readBlock } from '../keys/blocks.ts'
import { blockIdOf } from '../keys/flush.ts'
import { damaged, recordHeaderBytes } from '../keys/record.ts'
import type { State } from '../keys/state.ts'
import { keyOf, noCeremony } from './ceremony.ts'
import type { Ceremony } from './ceremony.ts'

const tag = `\0${keyTags.draw}`
const ceremonyKey = `${tag}s`
const namesTag = `${tag}n`
const afterNames = `${tag}o`

/** Whether a stored record from a snapshot contains a public key of draws. Throws `StateDamaged`. */
export function holdsDrawKey(key: Uint8Array, value: Uint8Array): boolean {
  const id = blockIdOf(key)
  // The blocks of documents and streams hold no keys.
  if (id === undefined || id >= firstDocumentBlock) return false
  const first = `${tag}k1`
  let isThere = false
  readBlock(id, value, (at, { keyLength }) => {
    const keyAt = at + recordHeaderBytes
    isThere ||= keyLength === first.length && latin1(value, keyAt, keyAt + keyLength) === first
  })
  return isThere
}

/** Every method that reads a value can throw `StateDamaged`. */
export class Draws {
  /** Called for each name that gets its signature, while the command is still executing. */
  settled: ((name: string) => void) | undefined
  /** Rises with each change of the ceremony in this process. */
  version = 0
  private readonly state: State
  private readonly namesMax: number
  private cachedCeremony: Ceremony | undefined

  constructor(state: State, namesMax: number = drawLimits.names) {
    this.state = state
    this.namesMax = namesMax
  }

  /** Whether a key was ever requested. */
  get isBegun(): boolean {
    return this.state.index.get(ceremonyKey) !== undefined
  }

  get count(): number {
    return this.state.index.count(namesTag, afterNames)
  }

  get ceremony(): Ceremony {
    if (this.cachedCeremony !== undefined) return this.cachedCeremony
    const bytes = this.read(ceremonyKey)
    this.cachedCeremony = bytes === undefined ? noCeremony : (decodeValue(bytes) as Ceremony)
    return this.cachedCeremony
  }

  /** The ceremony if it has been read, so this never throws. */
  get ceremonyInMemory(): Ceremony | undefined {
    return this.cachedCeremony
  }

  change(next: Ceremony): void {
    const before = this.ceremony
    if (next === before) return
    if (next.keys > before.keys && next.shared !== null) this.write(`${tag}k${next.keys}`, keyOf(next.shared))
    this.write(ceremonyKey, encodeValue(next))
    this.cachedCeremony = next
    this.version++
  }

  /** Whether a name is in the log, with its signature or without. */
  has(name: string): boolean {
    return this.state.index.get(namesTag + name) !== undefined
  }

  /** Whether a name is in the log and has no signature yet. */
  waits(name: string): boolean {
    const record = this.state.current(namesTag + name)
    // The signature is the second version of the key. Checking the version avoids reading a block.
    return record !== undefined && this.state.records.version(record) === 1
  }

  /** The signature of a name and then its public key; undefined while there is none. */
  proofOf(name: string): Uint8Array | undefined {
    const stored = this.read(namesTag + name)
    if (stored === undefined || stored.length === 0) return undefined
    const reader = new ByteReader(stored)
    const key = this.read(`${tag}k${reader.uint()}`)
    if (key === undefined) throw damaged('a draw names a key that is not there')
    return concatBytes([reader.raw(sharedSignatureBytes), key])
  }

  /** Registers a pending draw, unless the name exists. Throws `LimitExceeded`. */
  add(name: string): void {
    if (this.has(name)) return
    if (this.count >= this.namesMax) throw exceeded('drawNames', this.namesMax)
    this.write(namesTag + name, emptyBytes)
  }

  /**
   * As {@link add}, on BFT. Each member can use its equal part of the limit whatever the others have used, because a
   * Byzantine member could otherwise end all draws for good.
   */
  addFrom({ current, members }: Makers, name: string): void {
    if (this.has(name)) return
    if (members.length > drawLimits.holders) throw exceeded('drawMembers', drawLimits.holders)
    const counterKey = `${tag}m${current}`
    const counter = this.state.current(counterKey)
    const used = counter === undefined ? 0 : this.state.records.version(counter)
    if (this.count >= this.namesMax && used * members.length >= this.namesMax)
      throw exceeded('drawNames', this.namesMax)
    this.write(counterKey, emptyBytes)
    this.write(namesTag + name, emptyBytes)
  }

  /** Stores signatures. The first signature of a name is final. Throws `Conflict` if the key has been replaced. */
  settle({ key, drawn }: SettleStatement): void {
    if (this.ceremony.shared?.key !== key) throw new NitroError('Conflict', '')
    for (const one of drawn) {
      const name = latin1(one.name)
      if (!this.waits(name)) continue
      const writer = new ByteWriter(64)
      writer.uint(key)
      writer.raw(one.signature)
      this.write(namesTag + name, writer.take())
      this.settled?.(name)
    }
  }

  private read(key: string): Uint8Array | undefined {
    const entry = this.state.index.get(key)
    return entry && this.state.readValue(entry).slice()
  }

  private write(key: string, value: Uint8Array): void {
    const { state } = this
    state.put(fromLatin1(key), value, state.revision + 1, 0)
    state.revision++
  }
}

function exceeded(name: string, limit: number): NitroError {
  return new NitroError('LimitExceeded', '', { details: { name, limit } })
}
