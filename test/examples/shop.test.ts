/** The example shop's own code, on a client of a virtual cluster. */
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { checkout, productsOf } from '../../examples/shop/stock.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

async function openShop() {
  const environment = { DISCOVER: 'unused', JOIN_SECRET: 'unused', COOKIE_SECRET: 'secret', PASSWORD_COST: '16' }
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value)
  onTestFinished(() => void vi.unstubAllEnvs())
  const { createApp } = await import('../../examples/shop/app.ts')

  const three = cluster(3, { seed: 7, programs: [checkout] })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  const client = await three.answer(three.client('shop').connect())
  const mails = client.queue('shop/mails')
  const app = await three.answer(createApp(client, mails, console))
  const server = app.listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')

  /** Sockets and scrypt are real, so virtual time passes in small steps, with a turn of the event loop after each. */
  async function answer(reply) {
    while ((await Promise.race([reply, setImmediate()])) === undefined) await three.run(1)
    return reply
  }
  return { three, client, mails, answer, url: `http://127.0.0.1:${server.address().port}` }
}

test('an order that is sent again after the leader has crashed is bought once', async () => {
  const { three, client, mails, answer, url } = await openShop()
  let cookie = ''
  async function post(path, form) {
    const request = { method: 'POST', body: new URLSearchParams(form), headers: { cookie }, redirect: 'manual' }
    const reply = fetch(url + path, request).then(async (response) => {
      await response.text()
      cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie
      return response.status
    })
    return answer(reply)
  }
  async function buyTwoPots(digit) {
    await post('/basket', { product: 'pot', quantity: '2' })
    return post('/orders', { id: digit.repeat(36) })
  }

  expect(await post('/signup', { name: 'Ada', email: 'ada@example.com', password: 'long enough' })).toBe(303)
  expect(await buyTwoPots('1')).toBe(303)
  three.crash(three.leader())
  expect([await buyTwoPots('1'), await buyTwoPots('2')]).toEqual([303, 409])
  expect(await three.answer(productsOf(client.store).get('pot'))).toMatchObject({ value: { stock: 1 } })
  expect(await three.answer(mails.status())).toMatchObject({ waiting: 1 })
  expect(three.violations.found).toEqual([])
})

test('a page gets the stock at once, after each change and after a crash of the leader, outside the rate limit', async () => {
  const { three, client, answer, url } = await openShop()
  const buyPot = (id) =>
    three.answer(client.programs.checkout.place({ user: 'ada', id, lines: [{ product: 'pot', quantity: 1 }] }))
  async function follow() {
    const { body, headers } = await answer(fetch(`${url}/stock`))
    const reader = createInterface(Readable.fromWeb(body)).on('error', () => {})
    const lines = reader[Symbol.asyncIterator]()
    async function shows(pot) {
      while (!(await answer(lines.next())).value.includes(`"pot":"${pot}"`));
    }
    return { headers, shows }
  }

  const page = await follow()
  expect(page.headers.get('content-type')).toMatch(/^text\/event-stream/)
  await page.shows('3 in stock')
  await buyPot('1')
  await page.shows('2 in stock')
  three.crash(three.leader())
  await buyPot('2')
  await page.shows('1 in stock')
  await (await follow()).shows('1 in stock')
  await buyPot('3')
  await page.shows('sold out')

  await answer(fetch(`${url}/page.js`))
  expect((await answer(fetch(url))).headers.get('x-ratelimit-remaining')).toBe('99')
})
