/** A custom gateway: a user's own HTTP server forwards calls to the services that an app knows. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import type { EndpointDescription } from '../../../src/platform/service/definition/describe.ts'
import type { ForwardedAnswer, ForwardedCall } from '../../../src/platform/service/call/forward.ts'
import { answerHttp } from '../../../src/platform/service/http/answer-http.ts'

const forwarded: ForwardedCall[] = []
let describes = 0

const endpoint = (name: string, more: Partial<EndpointDescription> = {}): EndpointDescription => ({
  name,
  doc: undefined,
  reads: false,
  idempotent: false,
  timeoutMs: undefined,
  input: {},
  output: {},
  manyInputs: false,
  manyOutputs: false,
  ...more,
})

async function* lines(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('1')
  yield Buffer.from('2')
}

const app = {
  services: async () => [{ name: 'greeter', instances: 1, versions: ['1.0.0'] }],
  describe: async (name: string) => {
    describes++
    return {
      name,
      version: '1.0.0',
      endpoints: [endpoint('hello'), endpoint('count', { manyOutputs: true }), endpoint('down')],
    }
  },
  forward: async (call: ForwardedCall): Promise<ForwardedAnswer> => {
    forwarded.push(call)
    if (call.endpoint === 'down') throw new NitroError('Unavailable', 'no instance is ready')
    const body = call.endpoint === 'count' ? lines() : (call.body as Uint8Array)
    return { contentType: call.contentType, headers: new Map([['x-by', 'greeter']]), body }
  },
}

const server = createServer(answerHttp(app))
let url = ''
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(() => new Promise((resolve) => server.close(resolve)))

const post = (path: string, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(`${url}${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: '{"a":1}',
  })

test('a call is passed on as bytes, and its answer comes back', async () => {
  const response = await post('/Greeter/Hello', { 'connect-timeout-ms': '60000', 'nitro-namespace': 'shop' })
  expect([response.headers.get('x-by'), await response.json()]).toEqual(['greeter', { a: 1 }])
  expect(forwarded.at(-1)).toMatchObject({
    service: 'greeter',
    endpoint: 'hello',
    contentType: 'application/json',
  })
  expect(forwarded.at(-1)?.headers).toContainEqual(['nitro-namespace', 'shop'])
  expect(forwarded.at(-1)?.timeoutMs).toBeGreaterThan(50_000)
  expect(await (await post('/greeter/count')).text()).toBe('1\n2\n')
})

test('a call has the rights of its caller, never those of the app', async () => {
  await post('/greeter/hello')
  expect(forwarded.at(-1)).toMatchObject({ onBehalfOf: 'public' })
  expect(forwarded.at(-1)?.token).toBeUndefined()
  await post('/greeter/hello', { authorization: 'Bearer abc' })
  expect(forwarded.at(-1)).toMatchObject({ token: 'abc' })
  expect(forwarded.at(-1)?.onBehalfOf).toBeUndefined()
})

test('unknown is 404, and known but not ready is 503', async () => {
  expect([(await post('/greter/hello')).status, (await post('/greeter/helo')).status]).toEqual([404, 404])
  expect((await post('/greeter/down')).status).toBe(503)
})

test('the services are named, and not asked at each call what they have', async () => {
  expect(await (await fetch(url)).json()).toEqual({ services: ['greeter'] })
  const before = describes
  await post('/greeter/hello')
  await post('/greeter/hello')
  expect(describes - before).toBeLessThan(2)
})
