/** The stored answers of calls with an idempotency key. A call that is repeated after an upgrade must not run again. */
import { put } from 'nitrostate'
import type { App, Context, Handlers } from 'nitrostate/service'
import { show } from './subject.ts'
import type { Subject } from './subject.ts'

let runs = 0

export const handlers: Handlers = {
  async charge(order: number, context: Context) {
    runs++
    const answer = { order, isPaid: true }
    await context
      .txn(answer)
      .then(put(`shop/bills/${order}`, 'paid'))
      .commit()
    return answer
  },
  mail(order: number) {
    runs++
    return { order, sentAt: new Date(0) }
  },
}

/** Resolves with the answers for an order, and with how many handlers ran for them. */
async function complete(app: App, order: number): Promise<unknown> {
  const before = runs
  const charged = await app.call('till', 'charge', order, { idempotencyKey: `charge-${order}` })
  const mailed = await app.call('till', 'mail', order, { idempotencyKey: `mail-${order}` })
  return { charged, mailed, runs: runs - before }
}

export const answers: Subject = {
  async write(app) {
    await complete(app, 7)
  },
  async read(app) {
    show('repeated calls', await complete(app, 7))
  },
  async extend(app) {
    show('new calls', await complete(app, 8))
  },
}
