/** gRPC and Connect in a cluster with permissions, through the gateway and directly at the app. */
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:tls'
import { Code } from '@connectrpc/connect'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parseAddress } from '../../../net/index.ts'
import { allowCalls } from '../../../src/platform/service/codec.ts'
import { all, clientsOf, protos, registryOf } from '../../service/grpc/clients.ts'
import { stock, stockCodec, stockHandlers } from '../../service/grpc/stock.ts'
import { GatewayWorld, ask, inDefault } from './world.ts'

const world = new GatewayWorld()
const servers = {}
const as = { nobody: { headers: {} }, forger: { headers: { authorization: 'Bearer invented' } } }

async function* remaining(context) {
  yield String(context.remainingMs)
}

beforeAll(async () => {
  const { auth } = (await world.open(true)).node
  servers.app = await world.app('stock', { codecs: [stockCodec(protos)] })
  const timed = { many: (_input, context) => remaining(context), one: (_input, { remainingMs }) => remainingMs }
  await servers.app.handle(stock, stockHandlers).handle(timed).start()
  await world.want(inDefault('mailer'), 'app')
  for (const [user, rights] of Object.entries({ ada: ['stock', 'mailer'], bob: ['stock/echo'], eve: [] })) {
    await auth.userAdd(user, { password: 'secret' })
    await auth.roleAdd(user)
    await auth.userGrantRole(user, user)
    for (const one of rights) await allowCalls(auth, user, `default/${one}`)
    as[user] = { headers: { authorization: `Bearer ${(await auth.authenticate(user, 'secret')).token}` } }
  }
  servers.gateway = await world.gateway()
})
afterAll(() => world.close())

describe.each(['app', 'gateway'])('at the %s', (where) => {
  const clients = () => clientsOf(servers[where].address)

  test('reflection shows the methods that the caller may call', async () => {
    const methods = async (who) => {
      const { fileDescriptorProto } = await clients().reflect('fileContainingSymbol', 'shop.v1.Stock', as[who])
      return registryOf(fileDescriptorProto)
        .getService('shop.v1.Stock')
        .methods.map(({ name }) => name)
    }
    expect(await methods('ada')).toEqual(['Echo', 'Repeat', 'Sum', 'Refuse'])
    expect(await methods('bob')).toEqual(['Echo'])
    await expect(methods('forger')).rejects.toMatchObject({ code: Code.Unauthenticated })
  })

  test.each(['eve', 'nobody'])('reflection shows %s nothing of the service', async (who) => {
    const { reflect } = clients()
    expect(JSON.stringify(await reflect('listServices', '', as[who]))).not.toContain('Stock')
    const requests = {
      fileContainingSymbol: 'shop.v1.Item',
      fileByFilename: 'common/money.proto',
      allExtensionNumbersOfType: 'common.Money',
    }
    for (const [kind, value] of Object.entries(requests))
      expect(await reflect(kind, value, as[who])).toMatchObject({ errorCode: Code.NotFound })
  })

  test('the health check needs no login', async () => {
    await world.settled(servers.gateway)
    expect((await clients().health.check({})).status).toBe(1)
  })

  test("a handler gets the token's user, and its headers follow a stream or an error", async () => {
    for (const count of [0, 2]) {
      let trailers
      await all(clients().stock.repeat({ count }, { ...as.ada, onTrailer: (given) => (trailers = given) }))
      expect(trailers.get('x-user')).toBe('ada')
    }
    const { metadata } = await clients()
      .stock.refuse({}, as.ada)
      .catch((error) => error)
    expect(metadata.get('x-restock')).toBe('monday')
    expect((await ask(servers[where], '/stock/refuse', { ...as.ada, body: '' })).headers['x-restock']).toBe('monday')
  })

  test("Connect's JSON follows the .proto file", async () => {
    const headers = { ...as.ada.headers, 'connect-protocol-version': '1' }
    const { json } = await ask(servers[where], '/shop.v1.Stock/Echo', { headers, body: '{"item_id":"tea"}' })
    expect(JSON.parse(json.seen)).toMatchObject({ itemId: 'tea', count: 0 })
    expect(json).not.toHaveProperty('purchasePrice')
  })

  test('only a single answer has a default deadline', async () => {
    const remainingMs = async (endpoint, headers = {}) =>
      Number(
        JSON.parse(
          (await ask(servers[where], `/stock/${endpoint}`, { headers: { ...as.ada.headers, ...headers }, body: '' }))
            .text,
        ),
      )
    expect(await remainingMs('many')).toBe(Infinity)
    expect(await remainingMs('many', { 'connect-timeout-ms': '60000' })).toBeLessThan(60_002)
    expect(await remainingMs('one')).toBeLessThan(10_002)
  })
})

test('the gateway tells the health of a service only to its callers', async () => {
  const { health } = clientsOf(servers.gateway.address)
  expect((await health.check({ service: 'shop.v1.Stock' }, as.bob)).status).toBe(1)
  expect((await health.check({ service: 'mailer' }, as.ada)).status).toBe(2)
  await expect(health.check({ service: 'mailer' }, as.bob)).rejects.toMatchObject({ code: Code.NotFound })
})

test('an app chooses HTTP/2 for a program that offers both', async () => {
  const socket = connect({
    ...parseAddress(servers.app.address),
    ALPNProtocols: ['h2', 'http/1.1'],
    rejectUnauthorized: false,
  })
  await once(socket, 'secureConnect')
  expect(socket.alpnProtocol).toBe('h2')
  socket.destroy()
})

test('calls by gRPC are counted by their result, also if the service is down', async () => {
  const { address, metricsAddress } = await world.gateway({ metricsListen: '127.0.0.1:0' })
  const session = connectHttp2(`http://${address}`)
  for (const path of ['/shop.v1.Stock/Echo', '/shop.v1.Mailer/Send', '/shop.v1.Invented/Send']) {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' }
    await once(
      session
        .request({ ...headers, ...as.ada.headers })
        .end(Buffer.alloc(5))
        .resume(),
      'close',
    )
  }
  session.destroy()
  const { text } = await ask({ address: metricsAddress }, '/metrics')
  expect(text.match(/(?<=^nitrostate_gateway_call_results_total).*/gm)).toEqual([
    '{namespace="default",service="stock",status="200"} 1',
    '{namespace="default",service="mailer",status="503"} 1',
  ])
})
