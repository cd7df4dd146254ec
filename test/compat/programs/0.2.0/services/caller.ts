/** Calls `server.ts` in all ways, prints the answers, and ends it with the last call: `caller.js NODE_ADDRESS PORT`. */
import { ServiceError, createApp, fixed } from 'nitrostate/service'
import type { Plugin } from 'nitrostate/service'
import { until } from '../engine/output.ts'
import { codecs, created, greeter } from './contract.ts'
import { allTypes, codeOf, collect, show } from './subject.ts'

const [address = '', port = ''] = process.argv.slice(2)
const hourMs = 3_600_000

const plugin: Plugin = {
  name: 'header',
  call({ headers }, next) {
    headers.set('added', 'by a plugin')
    return next()
  },
}

await using app = createApp({ namespace: 'store', cluster: [address], timeoutMs: hourMs, codecs, plugins: [plugin] })

async function* lines(): AsyncIterable<string> {
  yield* ['one', 'two']
}

async function discover(): Promise<void> {
  for (const { address: at, version, metadata } of (await app.instances('shop')).instances) {
    show('instance', [at.replace(port, 'PORT'), version, metadata['zone']])
  }
  for (const { name, instances, versions } of await app.services()) show('service', [name, instances, versions])
  for (const { name, doc, reads, manyInputs, manyOutputs } of (await app.describe('greeter')).endpoints) {
    show('endpoint', { name, doc, reads, manyInputs, manyOutputs })
  }
  await using stranger = createApp({ cluster: [address], timeoutMs: hourMs })
  show('from another namespace', await codeOf(stranger.call('shop', 'echo')))
  const discovery = fixed({ shop: [`127.0.0.1:${port}`] })
  await using direct = createApp({ namespace: 'store', discovery, timeoutMs: hourMs })
  show('without a cluster', await direct.call('shop', 'echo', 'found'))
}

async function call(): Promise<void> {
  const client = app.client(greeter)
  for (const contentType of ['application/msgpack', 'application/json', 'application/proto']) {
    show(contentType, await client.hello({ name: 'Jane' }, { contentType }))
  }
  show('many answers', await collect(client.count(3)))
  show('many of both', await collect(client.chat(lines())))
  show('without the contract', await collect(app.callMany('greeter', 'Count', 2)))
  show('all types', await app.call('shop', 'echo', allTypes))
  const { date, big } = allTypes
  show('in JSON', await app.call('shop', 'echo', { date, big, absent: undefined }, { contentType: 'application/json' }))
  show('context', await app.call('shop', 'context', null, { headers: { Tenant: 'acme' } }))
  show('intercepted', await app.call('shop', 'echo', null, { headers: { intercept: 'yes' } }))
}

async function fail(): Promise<void> {
  const error = await app.call('shop', 'orders.refuse').catch((thrown: unknown) => thrown)
  if (error instanceof ServiceError) show('refused', [error.reason, error.message, error.status, error.details])
  show('a handler throws', await codeOf(app.call('shop', 'orders.crash')))
  show('no such endpoint', await codeOf(app.call('shop', 'nothing')))
  show('no such instance', await codeOf(app.call('shop', 'echo', 1, { where: ({ version }) => version === '9' })))
  show('too slow', await codeOf(app.call('shop', 'hang', null, { timeoutMs: 50 })))
  show('too large', await codeOf(app.call('shop', 'echo', 'x'.repeat(60_000))))
  show('logger and metrics', await app.call('shop', 'observed'))
}

async function broadcast(): Promise<void> {
  const { delivered, failed } = await app.broadcast(created, { id: '7' })
  await until(
    'the messages are handled',
    async () => (await app.call<string[]>('shop', 'received')).length >= delivered,
  )
  show('broadcast', [delivered, failed, await app.call('shop', 'received')])
}

async function callFromPages(): Promise<void> {
  for (const origin of ['https://shop.example', 'https://other.example']) {
    const response = await fetch(`http://127.0.0.1:${port}/greeter/hello?name=Jane`, { headers: { origin } })
    show(origin, [response.status, response.headers.get('access-control-allow-origin')])
    await response.body?.cancel()
  }
}

for (const step of [discover, call, fail, broadcast, callFromPages]) await step()
show('a call that outlasts the drain', await codeOf(app.call('shop', 'terminate')))
