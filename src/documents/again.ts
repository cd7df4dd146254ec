/**
 * Rooms, and making changes again, take code that no opening waits for. It is loaded when a document has been opened: when the log refuses
 * a change days later, the server of the web page may be out of reach, or have another release.
 */
import { NitroError } from '../../base/index.ts'
import type { Again } from './later.ts'

/** Code that is loaded later. */
export class Later<Code> {
  private readonly load: () => Promise<Code>
  private code: Code | undefined

  constructor(load: () => Promise<Code>) {
    this.load = load
  }

  /** Gives the code at once: devices need it without a network, and virtual time can't wait for it. */
  provide(code: Code): void {
    this.code = code
  }

  /** Rejects with `Unavailable`; the next call tries again. */
  async get(): Promise<Code> {
    try {
      return (this.code ??= await this.load())
    } catch (cause) {
      throw new NitroError('Unavailable', 'a part of the program could not be loaded, see the cause', { cause })
    }
  }
}

const later = new Later<Again>(async () => (await import('./later.ts')).again)

/** See {@link Later.provide}. */
export function provideAgain(code: Again): void {
  later.provide(code)
}

/** See {@link Later.get}. */
export function loadAgain(): Promise<Again> {
  return later.get()
}
