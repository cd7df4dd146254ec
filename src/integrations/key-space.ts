/** Maps names of any length and content to keys under a prefix. */
import { NitroError, OptionRules, hex, portableSha256, utf8 } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { type StoreTime, timeOf } from '../store/index.ts'

/** Says where a store keeps its keys. */
export interface PrefixOptions {
  /** The beginning of all keys. A slash is added unless it ends with one. */
  readonly prefix?: string | undefined
}

export const prefixRules = new OptionRules<PrefixOptions>({ prefix: 'string' }, { strict: true })

const longestName = 256

/** Throws `InvalidArgument` unless it is given a store. */
export function checkStore(store: Store | undefined, by: string): void {
  if (typeof store?.txn !== 'function')
    throw new NitroError('InvalidArgument', `${by} takes node.store or client.store`)
}

/** The first key behind those of a {@link KeySpace} with this prefix. */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}>`
}

export class KeySpace {
  readonly store: Store
  readonly time: StoreTime
  /** It ends with `/=`, so that the keys of `a/` do not include those of `a/b/`. */
  readonly prefix: string

  constructor(store: Store, prefix: string, time: StoreTime = timeOf(store)) {
    this.store = store
    this.time = time
    this.prefix = prefix.endsWith('/') ? `${prefix}=` : `${prefix}/=`
  }

  /** Different names get different keys. Lone surrogates are escaped, because UTF-8 would make them all the same. */
  key(name: string | number): string {
    const escaped = String(name).replace(/[%/#\p{Surrogate}]/gu, (unit) => `%${unit.charCodeAt(0).toString(16)}`)
    return this.prefix + (escaped.length > longestName ? `#${hex(portableSha256(utf8(escaped)))}` : escaped)
  }

  within(name: string): KeySpace {
    return new KeySpace(this.store, this.key(name), this.time)
  }

  async clear(): Promise<void> {
    await this.store.deleteRange({ prefix: this.prefix }, { atomic: false })
  }
}
