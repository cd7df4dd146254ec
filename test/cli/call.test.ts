/** Calling services from the CLI, with a real in-memory node and a real app that echoes its input. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { silentLogger } from '../../base/index.ts'
import { readFlags } from '../../src/cli/call/flags.ts'
import { openNode, type Node } from '../../src/node/index.ts'
import { bytesOf, releaseKey, wantedKey } from '../../src/platform/runner/codec.ts'
import { ServiceError, createApp, many, service, type App } from '../../src/platform/service/index.ts'
import { VirtualTime } from '../net/schedulers.ts'
import { runInHarness, type HarnessOptions, type Outcome } from './harness.ts'

const order = z.object({
  firstName: z.string().describe('who orders'),
  count: z.number().int().default(1),
  gift: z.boolean().optional(),
  size: z.enum(['small', 'large']).optional(),
  tag: z.array(z.string()).optional(),
  address: z.object({ city: z.string(), zip: z.string().optional() }).optional(),
  lines: z.array(z.object({ item: z.string(), cents: z.number() })).optional(),
  timeout: z.string().optional(),
})
const shop = service('shop', {
  call: { input: z.object({ name: z.string() }), output: z.object({ msg: z.string() }), reads: true },
  order: { input: order, doc: 'Takes an order.' },
  free: {},
  count: { input: z.object({ to: z.number() }), output: many(z.object({ n: z.number() })) },
  sum: { input: many(z.object({ n: z.number() })), output: z.number() },
  refuse: {},
})

let node: Node
const apps: App[] = []

beforeAll(async () => {
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
  const app = createApp({ cluster: node, logger: silentLogger }).handle(shop, {
    call: ({ name }) => ({ msg: `Hello ${name}` }),
    order: (input) => input,
    free: (input) => input,
    async *count({ to }) {
      for (let n = 1; n <= to; n++) yield { n }
    },
    async sum(inputs) {
      let sum = 0
      for await (const { n } of inputs) sum += n
      return sum
    },
    refuse() {
      throw new ServiceError('OutOfStock', 'only 3 are left')
    },
  })
  const other = createApp({ cluster: node, namespace: 'far', name: 'get' }).handle({ call: () => 'a service' })
  apps.push(app, other)
  await Promise.all(apps.map((one) => one.start()))
})

afterAll(async () => {
  await Promise.all(apps.map((one) => one.close()))
  await node.close()
})

const run = (line: string, options: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(line.split(' '), { node, ...options })
const answer = async (line: string, options?: HarnessOptions): Promise<unknown> => {
  const { code, out, err } = await run(line, options)
  expect({ code, err }).toEqual({ code: 0, err: '' })
  return JSON.parse(out)
}

describe('a call', () => {
  test('of what is no name of an endpoint does not repeat that in its hint', async () => {
    expect((await run('call shop $(id)')).err).toContain('hint: see "nitrostate call shop ENDPOINT --help"')
  })

  test('works with and without the word call, and leaves no connection open', async () => {
    for (const line of [
      'shop call --name Jane',
      'call shop call --name=Jane',
      'Shop Call --name Jane',
      'shop --name Jane',
    ]) {
      const { code, out, connections, closed } = await run(line)
      expect({ code, out, closed }).toEqual({ code: 0, out: '{ "msg": "Hello Jane" }\n', closed: connections.length })
    }
  })

  test('gives each flag the type of its field', async () => {
    const line = 'shop order --first-name 007 --count -3 --gift --tag a --tag b --address.city Bern --address.zip 3000'
    expect(await answer(`${line} --lines.0.item tea --lines.0.cents 5`)).toEqual({
      firstName: '007',
      count: -3,
      gift: true,
      tag: ['a', 'b'],
      address: { city: 'Bern', zip: '3000' },
      lines: [{ item: 'tea', cents: 5 }],
    })
    expect(await answer('shop order --firstName a --no-gift --tag a')).toMatchObject({ gift: false, tag: ['a'] })
    expect(await answer('shop order --gift false --firstName=--a')).toMatchObject({ gift: false, firstName: '--a' })
    expect(await answer('shop free --a.b 1')).toEqual({ a: { b: '1' } })
  })

  test("takes flags after the endpoint as the service's, and those before it as its own", async () => {
    expect(await answer('--timeout 5s shop order --firstName -V --timeout never')).toMatchObject({
      firstName: '-V',
      timeout: 'never',
    })
    for (const line of ['-o value shop call', '-ovalue shop call', 'shop --output=value call'])
      expect((await run(`${line} --name Jane`)).out).toBe('Hello Jane\n')
    expect((await run('shop call --name Jane --output json')).err).toContain(
      'options of nitrostate go before the service',
    )
  })

  test('takes its whole input as JSON', async () => {
    expect(await answer('shop call --json -', { input: '\uFEFF{"name":"Zoë"}' })).toEqual({ msg: 'Hello Zoë' })
    expect(await answer('call --json {"name":"Jane"} shop call')).toEqual({ msg: 'Hello Jane' })
    expect(await answer('shop sum', { input: '{"n":1}\n{"n":2}\n' })).toBe(3)
    expect(await answer('shop sum --n 4')).toBe(4)
  })

  test('prints many answers one on each line, or as a list', async () => {
    expect((await run('shop count --to 2')).out).toBe('{"n":1}\n{"n":2}\n')
    expect(await answer('-o json shop count --to 2')).toEqual([{ n: 1 }, { n: 2 }])
    expect(await answer('-o json shop count --to 0')).toEqual([])
  })

  test.each([
    ['shop call --nme Jane', 2, 'no field "nme"; did you mean --name?'],
    ['shop call --name', 2, '--name needs a value'],
    ['shop call Jane', 2, '"Jane" is no flag'],
    ['shop call', 2, 'name: expected string'],
    ['shop order --firstName a --count many', 2, 'count: expected number'],
    ['shop free --__proto__.a 1', 2, '__proto__'],
    ['shop call --json {', 2, 'invalid JSON'],
    ['shop call --json no-such-file', 2, 'cannot read no-such-file'],
    ['shop call --json - --name Jane', 2, '--json gives the whole input'],
    ['shop count --json {"to":-1234567890123456789}', 2, 'to: expected number, received bigint'],
    ['shop refuse', 1, 'error: OutOfStock: only 3 are left\n'],
    ['shop ordr', 3, 'no endpoint ordr; did you mean order?'],
    ['shopp call', 3, 'no service shopp; did you mean shop?'],
    ['call nobody', 3, 'no service nobody'],
    ['stop shop', 3, 'hint: the command is "nitrostate service stop"'],
    ['--namespace far shop call', 3, 'the namespace far has no service shop'],
  ])('%s ends with %i', async (line, code, message) => {
    expect(await run(line)).toMatchObject({ code, out: '', err: expect.stringContaining(message) })
  })

  test('keeps the digits of a large integer', async () => {
    expect(await answer('shop free --json {"id":1234567890123456789}')).toEqual({ id: '1234567890123456789' })
  })

  test('keeps the digits of a large integer within a flag', () => {
    const { input } = readFlags(['--ids', '[9007199254740993]'], { properties: { ids: { type: 'array' } } })
    expect(input).toBe('{"ids":[9007199254740993]}')
  })

  test.each([
    ['', 0],
    ['\ufeff', 0],
    [' \r\n', 2],
  ])('says that --json reads only %j, and exits with %d', async (input, code) => {
    expect(await run('shop free --json -', { input })).toMatchObject({
      code,
      err: expect.stringContaining('standard input is empty'),
    })
  })

  test('tells a service that is down from one that has no endpoints', async () => {
    const wanted = { release: 1, instances: 1, running: true, single: false, on: {}, memoryMb: 0 }
    for (const [name, kind] of [
      ['down', 'app'],
      ['site', 'port'],
    ] as const) {
      const place = { namespace: 'default', name }
      await node.store.put(wantedKey(place), bytesOf(wanted))
      await node.store.put(
        releaseKey(place, 1),
        bytesOf({ kind, source: { folder: 'a'.repeat(64) }, env: {}, by: '', at: 0 }),
      )
    }
    expect(await run('down')).toMatchObject({ code: 5, err: expect.stringContaining('down is not ready') })
    expect(await run('site call')).toMatchObject({ code: 3, err: expect.stringContaining('listens on PORT') })
  })
})

describe('help', () => {
  test('lists the endpoints of a service', async () => {
    for (const line of ['shop', 'shop --help', 'help shop', 'call shop'])
      expect((await run(line)).out, line).toMatch(/^order +no +one +Takes an order\.$/m)
  })

  test('lists the fields of an endpoint', async () => {
    const { code, out } = await run('shop order --help')
    expect(code).toBe(0)
    expect(out).toMatch(/^ {2}--firstName <string> +who orders \(required\)$/m)
    expect(out).toMatch(/^ {2}--count <integer> +\(default: 1\)$/m)
    expect(out).toMatch(/^ {2}--size <small\|large>$/m)
    expect(out).toMatch(/^ {2}--address\.city <string>$/m)
  })
})

describe('an unknown first word', () => {
  test('never hides a built-in command, whose service is reached by call', async () => {
    expect((await run('get call')).code).toBe(3)
    expect(await answer('--namespace far call get call')).toBe('a service')
  })

  test('that is mistyped is a usage error with a guess, with and without a cluster', async () => {
    for (const options of [{}, { down: ['a:1'], environment: { NITROSTATE_ENDPOINTS: 'a:1' } }]) {
      const { code, err } = await run('gett greeting', options)
      expect({ code, err }).toEqual({
        code: 2,
        err: `error: unknown command 'gett'\n(Did you mean get?)\nhint: see "nitrostate --help"\n`,
      })
      expect((await run('nobody', options)).code).toBe(2)
    }
  })

  test('that may be a service says so while no cluster answers, also if it is like a command', async () => {
    const away = { down: ['a:1'], environment: { NITROSTATE_ENDPOINTS: 'a:1' } }
    for (const line of ['hello call', 'hello greet --help'])
      expect((await run(line, away)).err, line).toContain('if hello is a service')
  })

  test.each([
    [[], 10_000],
    [['--timeout', '30s'], 30_000],
  ])('with the options %j is looked up for %i ms at most', async (options, timeoutMs) => {
    const store = { range: () => new Promise(() => {}) } as unknown as Node['store']
    const time = new VirtualTime()
    const waits: number[] = []
    time.after = (ms, run) => {
      waits.push(ms)
      queueMicrotask(run)
      return { cancel() {} }
    }
    const { code, err } = await runInHarness([...options, 'shop', 'call'], { store, time })
    expect({ code, waits }).toEqual({ code: 2, waits: [timeoutMs] })
    expect(err).toContain('no cluster has answered in time')
  })
})

test.each([
  ['', 'shop'],
  ['call', 'shop'],
  ['service config get --namespace far', 'get'],
  ['-o json shop', 'order'],
  ['shop order', '--address.city'],
  ['call shop order --gift', '--firstName'],
  ['shop order --size', 'large'],
])('after "%s" a shell is offered %s', async (typed, word) => {
  expect((await run(`__complete -- ${typed}`.trim())).out.split('\n')).toContain(word)
})

test('a shell is offered nothing that it would expand, and no error', async () => {
  await node.store.put(wantedKey({ namespace: 'odd', name: '$(date)' }), '')
  for (const typed of ['service config get --namespace odd', 'nobody', 'shop order --firstName'])
    expect(await run(`__complete -- ${typed}`)).toMatchObject({ code: 0, out: '', err: '' })
})

test('a schema that refers to itself has flags of any depth', () => {
  const schema = {
    type: 'object',
    properties: { n: { type: 'number' }, next: { anyOf: [{ $ref: '#' }, { type: 'null' }] } },
  }
  expect(readFlags(['--next.next.n', '1'], schema).input).toBe('{"next":{"next":{"n":1}}}')
  expect(() => readFlags(['--next.m', '1'], schema)).toThrow('did you mean --next.n?')
})
