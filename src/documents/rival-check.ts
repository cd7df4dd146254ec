/**
 * What a client knows about flag 23, with which the log refuses a second substitute for the same events. Older releases
 * commit a peer's substitute without looking for another. So a device rebases the changes of others only if the log checks.
 */
import { emptyBytes, isNitroError } from '../../base/index.ts'
import type { Engine, ReadOptions } from '../api/index.ts'
import type { DocumentStorage } from './offline/storage.ts'

const storedName = '\0checks rivals'

export class RivalCheck {
  private readonly engine: Engine
  /** Where a device keeps the answer, for use offline. */
  storage: DocumentStorage | undefined
  private known: boolean | undefined

  constructor(engine: Engine) {
    this.engine = engine
  }

  /** False while it is unknown. */
  get isOn(): boolean {
    return this.known === true
  }

  /** Reads what earlier runs and other tabs have learned. */
  async load(): Promise<void> {
    if (this.known === undefined && (await this.storage?.read(storedName)) !== undefined) this.known ??= true
  }

  /** Asks the cluster. Throws the errors of any read. */
  async ask(options?: ReadOptions): Promise<void> {
    try {
      await this.engine.query('nitro documents', 'checksRivals', emptyBytes, options)
      this.learn(true)
    } catch (error) {
      if (!isNitroError(error, 'UnknownProgram') && !isNitroError(error, 'UnknownMethod')) throw error
      this.learn(false)
    }
  }

  /** Takes the answer of the cluster, or that of a peer. */
  learn(isOn: boolean): void {
    if (this.known === isOn) return
    this.known = isOn
    const stored = isOn ? this.storage?.write(storedName, Uint8Array.of(1)) : this.storage?.remove(storedName)
    // The next start asks again.
    stored?.catch(() => undefined)
  }
}
