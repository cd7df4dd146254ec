/**
 * Limits the distinct WebAssembly function types that a node compiles. V8 keeps every such type until the process
 * exits, and aborts the process at a million. Ordinary modules share nearly all their types, so the node counts the
 * types of submitted modules and rejects them long before that.
 */
import { NitroError, latin1 } from '../../../base/index.ts'
import type { CheckedModule } from '../../../execution/wasm/index.ts'

export class KnownTypes {
  private readonly most: number
  private readonly known = new Set<string>()

  constructor(most = 20_000) {
    this.most = most
  }

  /** Throws `LimitExceeded`. */
  add({ module }: CheckedModule): void {
    const all = module.types.map(({ takes, gives }) => latin1(Uint8Array.of(...takes, 0, ...gives)))
    const fresh = new Set(all.filter((type) => !this.known.has(type)))
    if (this.known.size + fresh.size > this.most) {
      throw new NitroError('LimitExceeded', '', { details: { name: 'functionTypes', limit: this.most } })
    }
    for (const type of fresh) this.known.add(type)
  }
}
