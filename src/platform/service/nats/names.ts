/**
 * The subjects and stream names in NATS. With the default prefix, in the namespace `shop`:
 *
 *   topic order.created      nitrostate.topics.shop.order.created
 *   stream orders            nitrostate_shop_orders, with nitrostate.events.shop.orders.PARTITIONS.PARTITION
 *     its notices            nitrostate.stored.shop.orders.PARTITIONS.PARTITION
 *   values of all streams    nitrostate_shop, with nitrostate.values.shop.orders.ID.KEY
 *     the reserve            nitrostate.values.shop.+reserve.NUMBER
 */
import { hex, portableSha256, utf8 } from '../../../../base/index.ts'
import { wrongAddress } from '../adapters/address.ts'
import type { AdapterAddress } from '../adapters/api.ts'
import type { StoredStream } from '../streams/adapter.ts'

/** A stream's name is also that of a directory, and has at most 255 bytes together with prefix and namespace. */
const tokenLengthMax = 128

type Partitioned = Pick<StoredStream, 'name' | 'partitions'>

export class Names {
  private readonly prefix: string

  /** Throws `InvalidArgument`. */
  constructor(address: AdapterAddress) {
    this.prefix = address.parameters.get('prefix') ?? 'nitrostate'
    if (!/^[a-z][a-z\d-]{0,31}$/.test(this.prefix))
      throw wrongAddress(
        address,
        'prefix must be up to 32 lowercase letters, digits and dashes, and begin with a letter',
      )
  }

  topic(topic: string): string {
    return `${this.prefix}.topics.${topic.replace('/', '.')}`
  }

  stream(name: string): string {
    return [this.prefix, ...partsOf(name)].join('_')
  }

  /** With the number of partitions, so that no event fits a later stream that has another number. */
  events({ name, partitions }: Partitioned, partition: number | '*'): string {
    return [this.prefix, 'events', ...partsOf(name), partitions, partition].join('.')
  }

  notices({ name, partitions }: Partitioned, partition: number | '*'): string {
    return [this.prefix, 'stored', ...partsOf(name), partitions, partition].join('.')
  }

  /** The stream that has the values of a namespace, and its subjects. */
  values(name: string): { readonly stream: string; readonly subjects: string } {
    const [namespace] = partsOf(name)
    return { stream: `${this.prefix}_${namespace}`, subjects: `${this.prefix}.values.${namespace}.>` }
  }

  reserve(name: string): string {
    return `${this.prefix}.values.${partsOf(name)[0]}.+reserve`
  }

  value({ name, id }: StoredStream, key: string): string {
    return [this.prefix, 'values', ...partsOf(name), id, key].join('.')
  }
}

/** What the subjects of replies begin with. Throws `InvalidArgument`. */
export function inboxPrefixOf(address: AdapterAddress): string {
  const prefix = address.parameters.get('inbox-prefix') ?? '_INBOX'
  if (/^[\w-]+(?:\.[\w-]+)*$/.test(prefix)) return prefix
  throw wrongAddress(address, 'inbox-prefix must be a subject without wildcards, such as _INBOX_shop')
}

/** Returns the namespace, and the rest as one token. Capitals are marked for file systems that ignore case. */
function partsOf(name: string): readonly [string, string] {
  const at = name.indexOf('/')
  const token = name
    .slice(at + 1)
    .replaceAll('.', '~')
    .replaceAll(/[A-Z]/g, '^$&')
  if (token.length <= tokenLengthMax) return [name.slice(0, at), token]
  return [name.slice(0, at), `${token.slice(0, tokenLengthMax - 33)}=${digestOf(token)}`]
}

export function digestOf(text: string): string {
  return hex(portableSha256(utf8(text)).subarray(0, 16))
}
