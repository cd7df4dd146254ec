/** A set of names for each node or client. */
import type { Store } from '../api/index.ts'
import { identityOf } from '../store/index.ts'

export class StoreNames {
  readonly #names = new WeakMap<object, Set<string>>()

  has(store: Store, name: string): boolean {
    return this.#names.get(identityOf(store))?.has(name) === true
  }

  add(store: Store, name: string): void {
    const identity = identityOf(store)
    this.#names.set(identity, (this.#names.get(identity) ?? new Set<string>()).add(name))
  }
}
