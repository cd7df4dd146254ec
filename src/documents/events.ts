/** The event emitter of an open document, for `change`, `refused` and `deleted`. */
import { NitroError } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import type { DocumentEvents } from '../api/index.ts'
import { notifyAll } from '../waiting/index.ts'
import { checkFunction } from './checks.ts'

type Listeners = { readonly [Name in keyof DocumentEvents]: Set<DocumentEvents[Name]> }

export class Events {
  private readonly listeners: Listeners = { change: new Set(), refused: new Set(), deleted: new Set() }
  /** Events that had no listener yet. A refusal may be emitted before the application has had a chance to subscribe. */
  private undelivered: (() => void)[] = []
  private readonly logger: Logger | undefined

  constructor(logger: Logger | undefined) {
    this.logger = logger
  }

  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void {
    const listeners = this.listeners[name] as Set<DocumentEvents[Name]> | undefined
    if (listeners === undefined)
      throw new NitroError(
        'InvalidArgument',
        `no event ${name}; there are change, refused and deleted, and presence.watch`,
      )
    checkFunction(listener, 'a listener')
    listeners.add(listener)
    const { undelivered } = this
    this.undelivered = []
    for (const deliver of undelivered) deliver()
    return () => void listeners.delete(listener)
  }

  emit<Name extends keyof DocumentEvents>(name: Name, ...given: Parameters<DocumentEvents[Name]>): void {
    if (this.listeners[name].size === 0 && name !== 'change') this.undelivered.push(() => this.emit(name, ...given))
    notifyAll(this.logger, this.listeners[name] as Iterable<(...args: typeof given) => void>, ...given)
  }
}
