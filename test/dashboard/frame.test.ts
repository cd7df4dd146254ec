import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import type { Access, Permission } from '../../src/api/index.ts'
import { RenderThrottle } from '../../src/platform/dashboard/components/render-throttle.ts'
import { clockText, commandLine, withDataDir } from '../../src/platform/dashboard/components/format.ts'
import { callsUrl, curlOf, formOf, inputOf } from '../../src/platform/dashboard/services/form.ts'
import { ratesOf } from '../../src/platform/dashboard/services/traffic.ts'
import { namespacesFor } from '../../src/platform/dashboard/data/namespaces.ts'
import { rightsOf } from '../../src/platform/dashboard/session/rights.ts'
import type { EndpointDescription } from '../../src/platform/service/codec.ts'

describe('command lines', () => {
  test('a shell gives back each word as it was, and runs none', () => {
    const words = [
      'plain',
      '',
      'two words',
      "it's",
      '$(echo no)`echo no`',
      '*',
      '~',
      'a=b',
      '\\n',
      "a\n'!\\\x03\x1b1",
      'größe',
    ]
    const printed = execFileSync('bash', ['-c', commandLine(['printf', String.raw`%s\0`, ...words])], {
      encoding: 'utf8',
    })
    expect(printed.split('\0').slice(0, -1)).toEqual(words)
  })

  test('no control character reaches the terminal', () => {
    expect(commandLine(['a\x03b\n'])).toBe(String.raw`$'a\003b\012'`)
  })
})

test('a time has seconds and a zone', () => {
  const at = Date.UTC(2026, 0, 15, 12, 3, 59)
  expect(clockText(at)).toMatch(/^\d\d:\d\d:59 UTC(?:[+-][\d:]+)?$/)
  expect(Date.parse(clockText(at, 'days').replace(/([+-])(\d+)$/, '$1$2:00'))).toBe(at)
})

test('a time that no calendar has is no error', () => {
  expect([clockText(1e16), clockText(NaN)]).toEqual(['an unknown time', 'an unknown time'])
})

test('however many changes come, they are painted at once, and then every 250 ms until they stop', () => {
  const due: { readonly ms: number; readonly run: () => void }[] = []
  const scheduler: Scheduler = {
    endOfTurn: (run) => void due.push({ ms: 0, run }),
    after: (ms, run) => (due.push({ ms, run }), { cancel: () => undefined }),
  }
  const painter = new RenderThrottle(scheduler)
  const painted: number[] = []
  let nowMs = 0
  const paint = (): void => void painted.push(nowMs)
  for (let round = 0; round < 10; round++) {
    for (let change = 0; round < 3 && change < 100; change++) painter.schedule(paint)
    const next = due.shift()
    nowMs += next?.ms ?? 0
    next?.run()
  }
  expect([painted, due]).toEqual([[0, 250, 500], []])
})

describe('rights', () => {
  const allow = (access: Access, key: string, end?: string): Permission => ({
    access,
    key: utf8(key),
    ...(end === undefined ? {} : { rangeEnd: utf8(end) }),
  })
  const ada = (...permissions: Permission[]): ReturnType<typeof rightsOf> =>
    rightsOf({ user: 'ada', roles: ['r'], permissions }, false)

  test('a prefix is allowed only if all its keys are', () => {
    const { may, mayManage } = ada(allow('read', 'shop/', 'shop0'), allow('write', 'shop/mode'))
    expect([may('read', { prefix: 'shop/a' }), may('read', 'shop/a'), may('write', 'shop/mode')]).toEqual([
      true,
      true,
      true,
    ])
    expect([
      may('read', { prefix: 'sho' }),
      may('read', { prefix: '' }),
      may('write', { prefix: 'shop/mode' }),
      mayManage,
    ]).not.toContain(true)
  })

  test("a permission for all keys is none for the product's", () => {
    const { may } = ada(allow('readwrite', '\0', '\0'))
    expect([may('write', { prefix: '' }), may('read', '\0ndefault/apps/a')]).toEqual([true, false])
  })

  test('in a read-only dashboard root may read all and change nothing', () => {
    const { may, mayManage } = rightsOf({ user: 'ada', roles: ['root'], permissions: [] }, true)
    expect([may('read', '\0ndefault/apps/a'), may('write', 'a'), mayManage]).toEqual([true, false, false])
  })

  test('a user gets the namespaces that its permissions name, and root all', () => {
    const developer = ada(allow('read', '\0nshop/', '\0nshop0'), allow('read', '\0nnitro/runs-in'))
    expect([namespacesFor(developer, 'default', []), namespacesFor(ada(), 'default', [])]).toEqual([
      ['shop'],
      ['default'],
    ])
    const root = rightsOf({ user: '', roles: [], permissions: [] }, false)
    expect(namespacesFor(root, 'shop', ['ads', 'shop'])).toEqual(['shop', 'ads', 'default'])
  })
})

describe('the form for an endpoint', () => {
  const properties: unknown = JSON.parse(`{
    "name": { "type": "string" }, "note": { "type": ["string", "null"] }, "count": { "type": "integer" },
    "gift": { "type": "boolean" }, "size": { "enum": ["s", 2] }, "tags": { "type": "array" },
    "to": { "$ref": "#/$defs/place" }, "__proto__": { "properties": { "polluted": { "type": "string" } } }
  }`)
  const endpoint: EndpointDescription = {
    name: 'orders.add',
    doc: undefined,
    reads: false,
    idempotent: false,
    timeoutMs: undefined,
    output: {},
    manyInputs: false,
    manyOutputs: false,
    input: {
      type: 'object',
      properties,
      required: ['name'],
      $defs: { place: { properties: { city: { type: 'string' } } } },
    },
  }
  const fields = formOf(endpoint)
  const bodyOf = (typed: Record<string, string>): string =>
    JSON.stringify(inputOf(fields, new Map(Object.entries(typed))))

  test('each member of the schema is a field of its kind', () => {
    expect(fields.map(({ name, kind }) => `${name} ${kind}`).join(', ')).toBe(
      'name text, note text, count number, gift choice, size choice, tags json, to.city text, __proto__.polluted text',
    )
  })

  test('a reference or a type that is mangled gives a field for JSON', () => {
    const input = { properties: { a: { $ref: '#/%' }, b: { type: { toString: 1 } } } }
    expect(formOf({ ...endpoint, input }).map(({ kind }) => kind)).toEqual(['json', 'json'])
  })

  test('what is typed gets its type, and what is not stays out', () => {
    expect(bodyOf({})).toBe('{"name":""}')
    expect(bodyOf({ name: '7', count: '7', gift: 'false', size: '"s"', tags: '[1]', 'to.city': 'Bern' })).toBe(
      '{"name":"7","count":7,"gift":false,"size":"s","tags":[1],"to":{"city":"Bern"}}',
    )
    expect(bodyOf({ '__proto__.polluted': 'x' })).toBe('{"name":"","__proto__":{"polluted":"x"}}')
  })

  test('a mistake names its field', () => {
    expect(() => bodyOf({ count: 'many' })).toThrow('count is no number')
    expect(() => bodyOf({ tags: 'a, b' })).toThrow('tags is no JSON')
  })

  test('the curl line names the namespace and no real login, at a port that its reader reaches', () => {
    const call = { service: 'cart', endpoint, namespace: 'shop', body: '{"name":"Jane"}' }
    expect(commandLine(curlOf(call, callsUrl('http://localhost:8082/#/services'), 'default', true))).toBe(
      "curl http://localhost:8082/call/cart/orders/add -H 'Content-Type: application/json' -H 'Nitro-Namespace: shop' " +
        `-H 'Authorization: Bearer TOKEN' --data-raw '{"name":"Jane"}'`,
    )
    expect(callsUrl('https://ops.example/state/#/services')).toBe('https://ops.example/state/call/')
  })
})

test('calls per second and p99 are those between two readings, also after a new start of the gateway', () => {
  const reading = (at: number, counts: number[]): Parameters<typeof ratesOf>[0] => ({
    at,
    boundsMs: [1, 10],
    services: [{ name: 'a', counts }],
  })
  const rateOf = (counts: number[]): unknown => ratesOf(reading(0, [500, 500, 500]), reading(2000, counts)).get('a')
  expect(rateOf([599, 501, 500])).toEqual({ perSecond: 50, p99Ms: 1 })
  expect(rateOf([598, 502, 500])).toEqual({ perSecond: 50, p99Ms: 10 })
  expect(rateOf([500, 500, 500])).toEqual({ perSecond: 0, p99Ms: undefined })
  expect(rateOf([0, 0, 4])).toEqual({ perSecond: 2, p99Ms: Infinity })
})

test('beside an embedded node, the commands that reach the cluster get its data directory', () => {
  const shown = (line) => withDataDir(line.split(' '), '/d').join(' ')
  expect(shown('nitrostate locks --jobs')).toBe('nitrostate locks --jobs --data-dir /d')
  expect(shown('nitrostate put -- -k v')).toBe('nitrostate put --data-dir /d -- -k v')
  for (const line of ['nitrostate login nsi1', 'nitrostate server --data-dir data', 'nitrostate new a', 'curl a'])
    expect(shown(line)).toBe(line)
})
