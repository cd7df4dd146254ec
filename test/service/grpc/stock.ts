/** Test fixture: the handlers of `protos/stock.proto`. End-to-end tests bundle it, so it imports only the package. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ServiceError, many, protobuf, service, type } from 'nitrostate/service'

export function stockCodec(folder: string) {
  return protobuf(readFileSync(join(folder, 'stock.proto'), 'utf8'), { importPaths: [folder] })
}

export const stock = service('stock', { echo: { reads: true }, repeat: {}, sum: { input: many(type()) }, refuse: {} })

export const stockHandlers = {
  echo: (item) => ({ ...item, seen: JSON.stringify(item), purchasePrice: 3 }),
  async *repeat(item, { replyHeaders, user }) {
    for (let count = 0; count < item.count; count++) yield { ...item, count, purchasePrice: 3 }
    replyHeaders.set('x-user', String(user))
  },
  async sum(items) {
    let count = 0
    for await (const item of items) count += item.count
    return { count }
  },
  refuse(_item, { replyHeaders }) {
    replyHeaders.set('x-restock', 'monday')
    throw new ServiceError('OutOfStock', 'none is left', { status: 404 })
  },
}
