import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { ServiceErrorLike } from './errors.ts'
import { serve } from './fake.ts'
import type { Any, TestServer } from './fake.ts'

let served: TestServer
const person = {
  type: 'object',
  properties: {
    name: { type: 'string' },
    age: { type: 'integer' },
    isMember: { type: 'boolean' },
    tags: { type: 'array', items: { type: 'number' } },
    address: { $ref: '#/$defs/address' },
  },
  $defs: { address: { type: 'object', properties: { zip: { anyOf: [{ type: 'number' }, { type: 'null' }] } } } },
}

beforeAll(async () => {
  served = await serve({
    helloworld: {
      call: { run: () => 'called' },
      greeting: { reads: true, run: ({ name }) => ({ message: `Hello ${name}` }) },
      echo: { run: (input) => input },
      person: { reads: true, input: person, run: (input) => input },
      'say.hello': { run: () => 'in a group' },
      refuse: {
        run: () => {
          throw new ServiceErrorLike('OutOfStock', 'only 3 are left', 409, { left: 3 })
        },
      },
      fail: {
        run: (code) => {
          throw new NitroError(code, 'no', { details: { path: 'name' } })
        },
      },
      headers: {
        run: (_input, { arrival, replyHeaders }) => {
          replyHeaders
            .set('X-Left', '3')
            .set('content-length', '1')
            .set('bad name', 'x')
            .set('x-name', 'Jürgen\r\nx-evil: 1\u001b[31m\u007f')
          return {
            ...arrival.head,
            headers: Object.fromEntries(arrival.head.headers),
            token: arrival.credentials.token,
          }
        },
      },
    },
    'other-service': { call: { run: () => 'other' } },
  })
})
afterAll(() => served[Symbol.asyncDispose]())

interface HttpResponse {
  readonly status: number
  readonly body: Any
  readonly headers: Headers
}

async function call(path: string, init: RequestInit = {}): Promise<HttpResponse> {
  const response = await fetch(`${served.url}${path}`, { method: 'POST', ...init })
  const text = await response.text()
  const isJson = text !== '' && response.headers.get('content-type') === 'application/json'
  return { status: response.status, body: isJson ? JSON.parse(text) : text, headers: response.headers }
}

const post = (path: string, type: string, body: string | Uint8Array<ArrayBuffer>): Promise<HttpResponse> =>
  call(path, { headers: { 'content-type': type }, body })

describe('an endpoint is found by', () => {
  test.each([
    ['/helloworld/say/hello', 'in a group'],
    ['/helloworld/Say.Hello', 'in a group'],
    ['/Hello_World/call', 'called'],
    ['/helloworld', 'called'],
    ['/helloworld/', 'called'],
    ['/say/hello', 'in a group'],
    ['/greet.v1.Say/Hello', 'in a group'],
    ['/OtherService/Call', 'other'],
    ['/shop.v1.OtherService/Call', 'other'],
  ])('%s', async (path, answer) => {
    expect(await call(path)).toMatchObject({ status: 200, body: answer })
  })

  test.each(['Helloworld.Greeting', 'helloworld.greeting', 'greeting'])(
    'the header Micro-Endpoint: %s',
    async (name) => {
      const headers = { 'micro-endpoint': name, 'content-type': 'application/json' }
      expect((await call('/', { headers, body: '{"name":"alice"}' })).body).toEqual({ message: 'Hello alice' })
      expect((await call('/any/path', { headers, body: '{"name":"bob"}' })).body).toEqual({ message: 'Hello bob' })
    },
  )

  test.each([
    ['/helowrld/call', 'ServiceNotFound', 'there is no service "helowrld" here; did you mean helloworld?'],
    ['/helloworld/greting', 'EndpointNotFound', 'helloworld has no endpoint "greting"; did you mean greeting?'],
    ['/say/helo', 'EndpointNotFound', 'helloworld has no endpoint "say.helo"; did you mean say.hello?'],
    ['/%ff/a/b/c/d', 'ServiceNotFound', 'there is no service "%ff" here'],
    ['/', 'ServiceNotFound', 'the path names no service: POST /SERVICE/METHOD, or send Micro-Endpoint'],
  ])('its name alone: %s is 404', async (path, reason, message) => {
    expect(await call(path)).toMatchObject({ status: 404, body: { reason, message, executed: 'no' } })
  })
})

describe('a body is read by its type', () => {
  test.each<[string, string, string | Uint8Array<ArrayBuffer>, unknown]>([
    ['JSON', 'application/json', '{"a":[1]}', { a: [1] }],
    ['a kind of JSON', 'application/vnd.shop+json; charset=utf-8', '{"a":1}', { a: 1 }],
    ['nothing', 'application/json', '', {}],
    ['JSON with a mark at its beginning', 'application/json', '\ufeff{"a":"ü"}', { a: 'ü' }],
    ['UTF-16 with a mark', 'application/json', new Uint8Array(Buffer.from('\ufeff{"a":"ü"}', 'utf16le')), { a: 'ü' }],
    ['UTF-16 that says so', 'text/plain; charset=utf-16le', Uint8Array.of(0xfc, 0), 'ü'],
    ['UTF-16 as Java writes it', 'text/plain; charset=UTF-16', Uint8Array.of(0xfe, 0xff, 0, 0xfc), 'ü'],
    ['UTF-8 whose second character is NUL', 'text/plain; charset=utf-8', '.\0./a\0', '.\0./a\0'],
    ['Latin-1 that begins like a mark', 'text/plain; charset=iso-8859-1', Uint8Array.of(0xff, 0xfe), 'ÿþ'],
    ['Windows-1252', 'text/plain; charset=windows-1252', Uint8Array.of(0x80), '€'],
    ['Shift_JIS', 'text/plain; charset=Shift_JIS', Uint8Array.of(0x93, 0xfa), '日'],
    [
      'a part of a form that names its charset',
      'multipart/form-data; boundary=b',
      new Uint8Array(
        Buffer.from(
          '--b\r\nContent-Disposition: form-data; name="a"\r\nContent-Type: text/plain; charset=ISO-8859-1\r\n\r\nü\r\n--b--',
          'latin1',
        ),
      ),
      { a: 'ü' },
    ],
    [
      'Latin-1 that says so',
      'application/json; charset="ISO-8859-1"',
      new Uint8Array(Buffer.from('{"a":"ü"}', 'latin1')),
      { a: 'ü' },
    ],
    ['text', 'text/plain;charset=UTF-8', 'hällo', 'hällo'],
    [
      'a form',
      'application/x-www-form-urlencoded',
      'a=1&a=2&address%5Bcity%5D=Z%C3%BCrich+1&b',
      { a: ['1', '2'], address: { city: 'Zürich 1' }, b: '' },
    ],
    [
      'a form with rows',
      'application/x-www-form-urlencoded',
      'i[0][n]=a&i[1][n]=b&t[]=x',
      { i: [{ n: 'a' }, { n: 'b' }], t: ['x'] },
    ],
    ['a form with a percent sign as people type it', 'application/x-www-form-urlencoded', 'off=100%', { off: '100%' }],
    ['JSON that curl calls a form', 'application/x-www-form-urlencoded', '{"a":"b=c&d"}', { a: 'b=c&d' }],
    ['a file with only a mark', 'application/json', '\ufeff', {}],
    ['a file of empty lines', 'application/json', '\r\n\r\n', {}],
    ['a form that ends with a blank', 'application/x-www-form-urlencoded', 'a=1 ', { a: '1 ' }],
    ['a form with blank lines at its end', 'application/x-www-form-urlencoded', 'a=1 \n  \n', { a: '1' }],
    ['a form that an editor has saved', 'application/x-www-form-urlencoded', '\ufeffa=1&b=2\r\n', { a: '1', b: '2' }],
  ])('%s', async (_what, type, body, value) => {
    expect(await post('/helloworld/echo', type, body)).toMatchObject({ status: 200, body: value })
  })

  test.each([
    ['application/json', '{"a":1}'],
    ['application/x-www-form-urlencoded', 'a=1'],
    ['application/json; charset=utf-8', '\ufeff{"a":1}'],
  ])('UTF-16 is refused as %s with the text %j', async (type, text) => {
    const body = new Uint8Array(Buffer.from(text, 'utf16le'))
    expect((await post('/helloworld/echo', type, body)).status).toBe(400)
  })

  test('a form of several parts', async () => {
    const body = new FormData()
    body.append('a "name"', 'line 1\r\nline 2')
    body.append('tags[]', 'ü')
    expect((await call('/helloworld/echo', { body })).body).toEqual({ 'a "name"': 'line 1\r\nline 2', tags: ['ü'] })
    body.append('photo', new Blob(['x']), 'photo.png')
    expect(await call('/helloworld/echo', { body })).toMatchObject({
      status: 400,
      body: { details: { path: 'photo' } },
    })
  })

  test('a compressed body', async () => {
    const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' }
    const packed = (text: string) => ({ headers, body: new Uint8Array(gzipSync(text)) })
    expect((await call('/helloworld/echo', packed('{"a":1}'))).body).toEqual({ a: 1 })
    expect((await call('/helloworld/echo', packed(`"${'x'.repeat(5 << 20)}"`))).status).toBe(413)
    expect((await call('/helloworld/echo', { headers, body: 'no gzip' })).body).toMatchObject({
      message: 'the body is no valid gzip',
    })
    const other = await call('/helloworld/echo', { headers: { 'content-encoding': 'br' }, body: 'x' })
    expect([other.status, other.headers.get('accept-encoding')]).toEqual([415, 'gzip'])
  })

  test.each<[string, string, string | Uint8Array<ArrayBuffer>, number, string]>([
    [
      'an unknown type',
      'image/png',
      'x',
      415,
      'bodies of the type "image/png" are not taken; there are application/json, text/plain, application/octet-stream and forms',
    ],
    [
      'an unknown charset',
      'application/json; charset=klingon',
      'x',
      415,
      'the charset "klingon" is not known; send UTF-8',
    ],
    [
      'a charset that is not named',
      'application/json',
      new Uint8Array(Buffer.from('{"a":"ü"}', 'latin1')),
      400,
      'the body is not UTF-8; if it has another charset, name it: Content-Type: ...; charset=iso-8859-1',
    ],
    [
      'a form that is not UTF-8',
      'application/x-www-form-urlencoded',
      'a=%fc',
      400,
      'the form has "%fc", which is not UTF-8',
    ],
    ['a field of two kinds', 'application/x-www-form-urlencoded', 'a=1&a[b]=2', 400, 'a has both a value and fields'],
    [
      'a field named after a prototype',
      'application/x-www-form-urlencoded',
      'a[__proto__][x]=1',
      400,
      'a field can not have the name __proto__',
    ],
    [
      'fields too deep',
      'application/x-www-form-urlencoded',
      `a${'[b]'.repeat(9)}=1`,
      400,
      `the field a${'[b]'.repeat(9)} is nested more than 8 deep`,
    ],
    [
      'too many fields',
      'application/x-www-form-urlencoded',
      'a=1&'.repeat(1001),
      400,
      'a form has at most 1000 fields',
    ],
    [
      'a field with an endless name',
      'application/x-www-form-urlencoded',
      `a${'[b]'.repeat(400_000)}=1`,
      400,
      `the field a${'[b]'.repeat(33)}... has a name of more than 1000 characters`,
    ],
    ['a form without boundary', 'multipart/form-data', 'x', 400, 'the Content-Type of the form names no boundary'],
    [
      'a form that is cut',
      'multipart/form-data; boundary=x',
      '--x\r\n',
      400,
      'the form ends within a field, or its boundary is another one',
    ],
  ])('%s is refused with the cause', async (_what, type, body, status, message) => {
    expect(await post('/helloworld/echo', type, body)).toMatchObject({ status, body: { message } })
  })
})

describe('a query', () => {
  test('has the types of the schema', async () => {
    const query = 'name=5&age=41&isMember=true&tags=1&address[zip]=3000'
    const typed = { name: '5', age: 41, isMember: true, tags: [1], address: { zip: 3000 } }
    expect((await call(`/helloworld/person?${query}`, { method: 'GET' })).body).toEqual(typed)
    expect((await post('/helloworld/person', 'application/x-www-form-urlencoded', query)).body).toEqual(typed)
  })

  test('leaves texts that can not have the type, so that the schema refuses them by their path', async () => {
    const { body } = await call('/helloworld/person?age=old&tags=1&tags=x&address[zip]=', { method: 'GET' })
    expect(body).toEqual({ age: 'old', tags: [1, 'x'], address: { zip: null } })
  })

  test('only calls endpoints that change nothing', async () => {
    const { status, headers, body } = await call('/helloworld/echo?a=1', { method: 'GET' })
    expect([status, headers.get('allow'), body.message]).toEqual([
      ...[405, 'POST'],
      'helloworld.echo may change something, so call it by POST; GET is for endpoints defined with "reads: true"',
    ])
    expect(served.arrivals.at(-1)?.head.endpoint).not.toBe('echo')
  })
})

test.each(["{'a':1}", "'{a:1}'", '{a:1}', '{"a":1,}'])(
  'what was meant as JSON is no form, so that people are told of their mistake: %s',
  async (typed) => {
    await post('/helloworld/echo', 'application/x-www-form-urlencoded', typed)
    expect(served.arrivals.at(-1)?.head.codec).toBe('json')
    expect(Buffer.from(served.arrivals.at(-1)?.input ?? []).toString()).toBe(typed)
  },
)

test('text that a schema takes for an object is read as JSON, because fetch calls each text plain', async () => {
  const body = JSON.stringify({ name: 'Jane' })
  expect((await call('/helloworld/person', { body })).body).toEqual({ name: 'Jane' })
  expect((await call('/helloworld/echo', { body })).body).toBe(body)
})

describe('errors', () => {
  test.each([
    ...([
      ['InvalidArgument', 400, 'invalid_argument'],
      ['UserEmpty', 401, 'unauthenticated'],
      ['PermissionDenied', 403, 'permission_denied'],
    ] as const),
    ...([
      ['Overloaded', 429, 'resource_exhausted'],
      ['Unavailable', 503, 'unavailable'],
      ['Timeout', 504, 'deadline_exceeded'],
    ] as const),
    ...([
      ['HandlerFailed', 500, 'internal'],
      ['ConnectionClosed', 502, 'unavailable'],
      ['DiskFull', 500, 'internal'],
    ] as const),
  ])('%s is %i', async (reason, status, code) => {
    const got = await post('/helloworld/fail', 'application/json', JSON.stringify(reason))
    expect(got).toMatchObject({ status, body: { code, reason, message: 'no', details: { path: 'name' } } })
  })

  test('an error of a handler keeps its status, reason and details', async () => {
    expect(await call('/helloworld/refuse')).toMatchObject({
      status: 409,
      body: {
        code: 'failed_precondition',
        reason: 'OutOfStock',
        message: 'only 3 are left',
        details: { left: 3 },
        executed: 'yes',
      },
    })
  })
})

test('headers reach the handler, except those of the connection, and come back unless they could break the answer', async () => {
  const sent = {
    authorization: 'Bearer abc',
    'nitro-namespace': 'shop',
    'connect-timeout-ms': '60000',
    'idempotency-key': '"k1"',
    'x-a': '1',
  }
  const { body, headers } = await call('/helloworld/headers', { headers: sent })
  expect(body).toMatchObject({
    idempotencyKey: 'k1',
    token: 'abc',
    headers: { 'nitro-namespace': 'shop', 'x-a': '1' },
  })
  expect(Object.keys(body.headers)).not.toContain('authorization')
  expect(Math.ceil(body.timeoutMs / 10_000)).toBe(6)
  expect([headers.get('x-left'), headers.get('x-evil')]).toEqual(['3', null])
  expect((await call('/helloworld/call', { headers: { authorization: 'Basic abc' } })).status).toBe(401)
  expect((await call('/helloworld/call', { headers: { 'connect-timeout-ms': 'soon' } })).status).toBe(400)
})

test('the door tells what there is', async () => {
  const home = await call('/', { method: 'GET' })
  expect(home.body).toMatchObject({ name: 'helloworld', services: [{ name: 'helloworld' }, { name: 'other-service' }] })
  expect(await call('/health', { method: 'GET' })).toMatchObject({ status: 200, body: { status: 'ok' } })
  const asked = await call('/helloworld/call', { method: 'OPTIONS' })
  expect([asked.status, asked.headers.get('allow')]).toEqual([204, 'GET, HEAD, POST, OPTIONS'])
  expect((await call('/helloworld/call', { method: 'DELETE' })).status).toBe(405)
  const head = await call('/helloworld/greeting?name=x', { method: 'HEAD' })
  expect([head.status, head.body, head.headers.get('content-length')]).toEqual([200, '', '21'])
})

test('HTTP/2 has the same answers', async () => {
  const session = connectHttp2(served.url)
  const ask = (headers: Record<string, string>, body?: string): Promise<[number, string]> =>
    new Promise((resolve, reject) => {
      const stream = session.request(headers, { endStream: body === undefined })
      let status = 0
      let text = ''
      stream.on('response', (head) => (status = head[':status'] ?? 0))
      stream.on('data', (chunk) => (text += chunk))
      stream.on('end', () => resolve([status, text]))
      stream.on('error', reject)
      if (body !== undefined) stream.end(body)
    })
  const json = { ':method': 'POST', 'content-type': 'application/json' }
  expect(await ask({ ...json, ':path': '/helloworld/greeting' }, '{"name":"x"}')).toEqual([
    200,
    '{"message":"Hello x"}',
  ])
  expect(await ask({ ':path': '/helloworld/greeting?name=y' })).toEqual([200, '{"message":"Hello y"}'])
  expect(await ask({ ':path': '/helloworld/greeting?name=y', ':method': 'HEAD' })).toEqual([200, ''])
  expect((await ask({ ...json, ':path': '/helloworld/echo', origin: 'http://evil.example' }, '{}'))[0]).toBe(403)
  session.close()
})

test('a request of a foreign page is refused, and one of a listed page is answered so that it can read', async () => {
  await using other = await serve({ a: { call: { run: () => 1 } } }, { allowOrigin: ['https://App.example/'] })
  const ask = (origin: string, method = 'POST', more = {}): Promise<Response> =>
    fetch(`${other.url}/a`, { method, headers: { origin, ...more } })
  const refused = await ask('https://evil.example')
  expect([refused.status, refused.headers.get('vary')]).toEqual([403, 'origin'])
  expect(await refused.json()).toMatchObject({
    code: 'permission_denied',
    message: expect.stringContaining('list it in allowOrigin'),
  })
  expect(other.arrivals).toEqual([])
  const taken = await ask('https://app.example')
  expect([taken.status, taken.headers.get('access-control-allow-origin')]).toEqual([200, 'https://app.example'])
  const asked = await ask('https://app.example', 'OPTIONS', {
    'access-control-request-method': 'POST',
    'access-control-request-headers': 'content-type',
  })
  expect([asked.status, asked.headers.get('access-control-allow-headers')]).toEqual([204, 'content-type'])
})

test('a name that a stranger points at this machine is refused', async () => {
  const status = await new Promise((resolve) => {
    const headers = { host: `evil.example:${served.port}` }
    request({ host: '127.0.0.1', port: served.port, path: '/', headers }, (response) => {
      response.resume()
      resolve(response.statusCode)
    }).end()
  })
  expect(status).toBe(403)
})
