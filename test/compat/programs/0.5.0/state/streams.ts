/** A stream with a group that has buried two events, one that has stopped halfway, and one that retains its backlog. */
import type { ConsumeOptions } from 'nitrostate/service'
import { print, until } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const groups = {
  billing: { attempts: 1 },
  audit: { attempts: 1 },
  mail: { order: 'key', retryForMs: centuryMs, retainBacklog: true },
} satisfies Record<string, Partial<ConsumeOptions>>

const ordersOf = ({ app }: Context) => app.stream<string>('orders', { partitions: 2, retainMs: centuryMs })
const lettersOf = ({ app }: Context) => app.stream<string>('orders.dead.billing')

/** Resolves with the events that a group had not handled yet. Billing fails on those that are unpaid. */
async function catchUp(context: Context, group: keyof typeof groups): Promise<string[]> {
  const handled: string[] = []
  await using consumer = ordersOf(context).consume(
    group,
    ({ value }) => {
      if (group === 'billing' && value.startsWith('unpaid')) throw new Error('the card was declined')
      handled.push(value)
    },
    { from: 'earliest', ttlMs: 60_000, ...groups[group] },
  )
  await consumer.ready()
  await until(`${group} has no lag`, async () =>
    (await ordersOf(context).status()).groups.some(({ name, lag }) => name === group && lag === 0),
  )
  return handled.toSorted()
}

export const streams: Subject = {
  async write(context) {
    const orders = ordersOf(context)
    await orders.append(['tea', 'unpaid milk'], { key: 'ada' })
    for (const group of ['audit', 'mail'] as const) await catchUp(context, group)
    await orders.append(['unpaid salt', 'bread'], { key: 'ada' })
    await catchUp(context, 'billing')
    await orders.append('honey', { key: 'bob' })
    await context.node.streams.set('default/orders.dead.billing', { retainMs: centuryMs })
  },

  async read(context) {
    const status = await ordersOf(context).status()
    print('orders', [status.first, status.last, status.groups.map(({ name, lag }) => [name, lag])])
    for await (const { key, value, burial } of lettersOf(context).read({ from: 'earliest' }))
      print('dead letter', [key, value, burial?.sequence, burial?.attempts, burial?.reason])
  },

  async extend(context) {
    await ordersOf(context).append('unpaid rice', { key: 'bob' })
    for (const group of ['billing', 'audit', 'mail'] as const)
      print(`${group} goes on with`, await catchUp(context, group))
  },
}
