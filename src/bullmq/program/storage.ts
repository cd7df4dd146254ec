/** Reads and writes texts in the transaction of one call, and bounds the work of that call. */
import { ProgramError } from '../../../execution/index.ts'
import type { Transaction } from '../../../execution/index.ts'
import type { KeySpan } from './keys.ts'

/** The jobs or rows that one call moves or deletes on top of those that its requests name. A job has up to 13 keys. */
const pieceSize = 600

/** Reading this many bytes counts as one job of a piece. */
const bytesPerJob = 2048

/** The records that one call may read, with long ones counted by their size. A single operation needs far fewer. */
const readsMax = 50_000

const decoder = new TextDecoder()

export interface StoredEntry {
  readonly key: string
  readonly value: string
}

export class Storage {
  readonly logTime: number
  readonly revision: number
  private readonly tx: Transaction
  private room = pieceSize
  private reads = 0

  constructor(tx: Transaction) {
    this.tx = tx
    this.logTime = tx.logTime
    this.revision = tx.revision
  }

  /** How many more jobs or rows the piece of this call may have. */
  get roomLeft(): number {
    return Math.max(this.room, 0)
  }

  /** Counts one job or row towards the piece, and returns whether it still fits. */
  takeRoom(): boolean {
    return this.room-- > 0
  }

  get(key: string): string | undefined {
    const value = this.tx.get(key)
    this.countRead(value?.length ?? 0)
    return value === undefined ? undefined : decoder.decode(value)
  }

  getJson<T>(key: string): T | undefined {
    const value = this.get(key)
    return value === undefined ? undefined : (JSON.parse(value) as T)
  }

  /** The first entries of a span. Large values can make them fewer than `limit`, so only an empty list proves the end. */
  scan({ start, end }: KeySpan, limit: number): StoredEntry[] {
    if (start >= end) return []
    this.countRead(0)
    return this.tx.range({ start, end, limit }).map(({ key, value }) => {
      this.countRead(value.length)
      return { key: decoder.decode(key), value: decoder.decode(value) }
    })
  }

  put(key: string, value: string, ttlMs?: number): void {
    this.tx.put(key, value, ttlMs === undefined ? undefined : { ttlMs })
  }

  delete(key: string): boolean {
    return this.tx.delete(key)
  }

  /** Deletes as much of a span as fits into the piece, and returns whether that was all. */
  deleteSpan(span: KeySpan): boolean {
    while (this.room > 0) {
      const entries = this.scan(span, this.room)
      if (entries.length === 0) return true
      for (const { key } of entries) this.delete(key)
      this.room -= entries.length
    }
    return false
  }

  emit(key: string, value: string): void {
    this.tx.emit(key, value)
  }

  /** Counts work that takes as long as reading this many records. Too much of it undoes the call. */
  countWork(reads: number): void {
    this.reads += reads
    if (this.reads > readsMax) throw new ProgramError('LimitExceeded')
  }

  private countRead(bytes: number): void {
    const weight = Math.floor(bytes / bytesPerJob)
    this.room -= weight
    this.countWork(1 + weight)
  }
}
