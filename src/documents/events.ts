/** The event emitter of an open document, for `change`, `refused` and `deleted`. */
import { NitroError } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import type { DocumentEvents, RefusedChange } from '../api/index.ts'
import { Listeners, notifyAll } from '../waiting/index.ts'
import { checkFunction } from './checks.ts'

type ByEvent = { readonly [Name in keyof DocumentEvents]: Listeners<Parameters<DocumentEvents[Name]>> }

export class Events {
  private readonly listeners: ByEvent = { change: new Listeners(), refused: new Listeners(), deleted: new Listeners() }
  /** Events that had no listener yet. A refusal may be emitted before the application has had a chance to subscribe. */
  private undelivered: (() => void)[] = []
  /** The errors of the undelivered `refused` events. */
  unheardRefusals: Error[] = []
  private readonly logger: Logger | undefined

  constructor(logger: Logger | undefined) {
    this.logger = logger
  }

  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void {
    const listeners = this.listeners[name] as Listeners<never> | undefined
    if (listeners === undefined)
      throw new NitroError(
        'InvalidArgument',
        `no event ${name}; there are change, refused and deleted, and presence.watch`,
      )
    checkFunction(listener, 'a listener')
    const remove = listeners.add(listener)
    const { undelivered } = this
    this.undelivered = []
    if (name === 'refused') this.unheardRefusals = []
    for (const deliver of undelivered) deliver()
    return remove
  }

  refused(refused: RefusedChange): void {
    if (this.listeners.refused.size === 0) this.unheardRefusals.push(refused.error)
    this.emit('refused', refused)
  }

  emit<Name extends keyof DocumentEvents>(name: Name, ...given: Parameters<DocumentEvents[Name]>): void {
    if (this.listeners[name].size === 0 && name !== 'change') this.undelivered.push(() => this.emit(name, ...given))
    notifyAll(this.logger, this.listeners[name], ...given)
  }
}
