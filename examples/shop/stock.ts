/** Products, and the orders that take them out of stock. */
import { ProgramError, defineProgram } from 'nitrostate'
import type { Store } from 'nitrostate'

export type Product = { readonly name: string; readonly cents: number; readonly stock: number }
export type Line = { readonly product: string; readonly quantity: number }
export type Order = { readonly lines: readonly Line[]; readonly cents: number; readonly placedMs: number }

export const productsOf = (store: Store) => store.collection<Product>('products/')
/** The orders of one user, or of all. */
export const ordersOf = (store: Store, user?: string) => store.collection<Order>(user ? `orders/${user}/` : 'orders/')

/** Every replica calls this at every start, so it must leave existing products as they are. */
export async function addFirstProducts(store: Store): Promise<void> {
  const products = productsOf(store)
  await products.putIfAbsent('cup', { name: 'Stoneware cup', cents: 1200, stock: 40 })
  await products.putIfAbsent('pot', { name: 'Cast-iron teapot', cents: 5900, stock: 3 })
  await products.putIfAbsent('tea', { name: 'Green tea, 100 g', cents: 750, stock: 500 })
}

const text = new TextDecoder()

/** A call of a program is one transaction, so buyers need neither a lock nor retries, however many want one product. */
export const checkout = defineProgram({
  name: 'checkout',
  version: 1,
  methods: {
    /** Takes all lines out of stock, or none. A second call with the same id changes nothing. */
    place(tx, { user, id, lines }: { readonly user: string; readonly id: string; readonly lines: readonly Line[] }) {
      const orderKey = `orders/${user}/${id}`
      if (tx.get(orderKey) !== undefined) return
      let cents = 0
      for (const { product, quantity } of lines) {
        if (!Number.isSafeInteger(quantity) || quantity < 1) throw new ProgramError('BadArguments')
        const stored = tx.get(`products/${product}`)
        const before = stored && (JSON.parse(text.decode(stored)) as Product)
        if (before === undefined || before.stock < quantity) throw new ProgramError('SoldOut')
        tx.put(`products/${product}`, JSON.stringify({ ...before, stock: before.stock - quantity }))
        cents += quantity * before.cents
      }
      tx.put(orderKey, JSON.stringify({ lines, cents, placedMs: tx.wallTime } satisfies Order))
    },
  },
})
