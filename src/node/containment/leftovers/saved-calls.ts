/**
 * Keeps the outcome of a call for as long as work that it has left behind may run. If that work ends the process, the outcome
 * is saved, and the next process applies it instead of running the method. The state is the same either way, so the
 * members need no agreement (ADR 0045).
 */
import { messageOf } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import type { OutcomeStore } from '../../../../execution/index.ts'
import { Interruption } from '../../../replica/index.ts'
import { readSavedCalls, writeSavedCalls } from './saved-calls-file.ts'
import type { SavedCall } from './saved-calls-file.ts'

export interface KeptCall extends SavedCall {
  /** Program and method. */
  readonly name: string
}

/** The limits for other calls of the same method. They are saved too, because each of them could cost another restart. */
const recentMax = 4096
const recentBytesMax = 64 << 20

export class SavedCalls implements OutcomeStore {
  private readonly dataDir: string
  private readonly limitMs: number
  private readonly logger: Pick<Logger, 'warn'>
  /** By id. It is read at the first call, and calls before that one are part of the stored state. */
  private saved: Map<string, SavedCall> | undefined
  private lastSavedIndex = 0
  private readonly recent: WeakRef<KeptCall>[] = []
  private keptCount = 0
  private identify: (() => string) | undefined
  private latest: KeptCall | undefined
  private isKeeping = false

  constructor(dataDir: string, limitMs: number, logger: Pick<Logger, 'warn'>) {
    this.dataDir = dataDir
    this.limitMs = limitMs
    this.logger = logger
  }

  find(index: number, identify: () => string): Uint8Array | undefined {
    this.saved ??= this.read(index)
    this.identify = identify
    this.isKeeping = false
    const call = index > this.lastSavedIndex ? undefined : this.saved.get(identify())
    if (call === undefined || call.outcome !== undefined) return call?.outcome
    // The method would be interrupted again, and leave the same work behind.
    if (this.limitMs !== 0 && this.limitMs <= call.limitMs) throw new Interruption('time')
    return undefined
  }

  /** Keeps the running call for as long as the result is referenced. All runs of one call get the same object. */
  keep(name: string, index: number): KeptCall | undefined {
    const id = this.identify?.()
    if (id === undefined) return undefined
    this.isKeeping = true
    if (this.latest?.id === id) return this.latest
    this.latest = { id, name, index, limitMs: this.limitMs, outcome: undefined }
    this.recent[this.keptCount++ % recentMax] = new WeakRef(this.latest)
    return this.latest
  }

  offer(encode: () => Uint8Array): void {
    if (this.isKeeping && this.latest !== undefined) this.latest.outcome = encode()
    this.identify = undefined
  }

  /** Throws the errors of the file system. */
  save(call: KeptCall): void {
    const calls = new Map(this.saved).set(call.id, call)
    let sizeBytes = 0
    for (const other of this.recent.map((one) => one.deref())) {
      if (other?.name !== call.name || other.outcome === undefined) continue
      sizeBytes += other.outcome.length
      if (sizeBytes <= recentBytesMax) calls.set(other.id, other)
    }
    writeSavedCalls(this.dataDir, calls.values())
  }

  private read(firstIndex: number): Map<string, SavedCall> {
    try {
      const calls = readSavedCalls(this.dataDir).filter(({ index }) => index >= firstIndex)
      this.lastSavedIndex = calls.reduce((last, { index }) => Math.max(last, index), 0)
      return new Map(calls.map((call) => [call.id, call]))
    } catch (error) {
      this.logger.warn(
        { dataDir: this.dataDir, reason: messageOf(error) },
        'the saved calls are unreadable, so they run again',
      )
      return new Map()
    }
  }
}
