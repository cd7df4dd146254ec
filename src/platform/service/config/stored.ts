/**
 * The `stored` configuration source, which reads ordinary store keys that any client can write, including `etcdctl
 * put`.
 */
import { NitroError, strictText } from '../../../../base/index.ts'
import { followKeys } from './keys.ts'
import { deepMerge, treeOf } from './merge.ts'
import { LooseText } from './source.ts'
import type { ConfigSource } from './source.ts'

/**
 * A source that watches keys in the store. With `stored('config/shop/')`, the key `config/shop/db/url` sets `db.url`.
 * Changes apply immediately.
 */
export function stored(prefix: string): ConfigSource {
  if (typeof prefix !== 'string' || prefix === '') {
    throw new NitroError('InvalidArgument', "stored takes the beginning of keys, such as 'config/shop/'")
  }
  const start = prefix.endsWith('/') ? prefix : `${prefix}/`
  return {
    follow(take, ports) {
      const damaged = new Set<string>()
      const textOf = (key: string, value: Uint8Array): LooseText | undefined => {
        try {
          return new LooseText(strictText(value), `key ${key}`)
        } catch {
          if (!damaged.has(key))
            ports.logger.warn({ key }, 'a key is no part of the configuration, because it is no text')
          damaged.add(key)
          return undefined
        }
      }
      const what = `the keys of ${start}`
      return followKeys(
        {
          prefix: start,
          what,
          take(entries) {
            const values = [...entries].flatMap(([key, { value }]) => {
              const path = key.slice(start.length).split('/')
              const text = textOf(key, value)
              return text === undefined ? [] : [[path.filter((name) => name !== ''), text] as const]
            })
            const tree = treeOf(values)
            take((below) => deepMerge(below, tree))
          },
        },
        ports,
      )
    },
  }
}
