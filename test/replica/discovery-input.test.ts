/** Properties of the two inputs of discovery: greetings and the option `discover`. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { formatAddress, parseAddress } from '../../net/index.ts'
import { decodeGreeting, encodeGreeting } from '../../src/replica/discovery/greeting.ts'
import { resolveDiscovery } from '../../src/replica/index.ts'
import { decodeCall, encodeCall } from '../../src/wire/index.ts'

const runs = { seed: 48, numRuns: 100 }
const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const text = fc.string({ unit: fc.constantFrom('a', ':', '\0', 'é', '😀') })
const founder = { name: text, incarnation: bytes(16), address: text, keys: bytes(64) }
const fields = {
  ...founder,
  startId: bytes(16),
  clusterId: text,
  isLeader: fc.boolean(),
  hasLeader: fc.boolean(),
  givesWay: fc.boolean(),
  table: fc.uint8Array(),
  founders: fc.array(fc.record(founder), { maxLength: 3 }),
  startedAtMs: fc.maxSafeNat(),
  hasOldFiles: fc.boolean(),
  seed: text,
  foundUntilMs: fc.maxSafeNat(),
  settings: text,
  referrals: fc.array(text),
}
const greetings = fc.record(fields)
const parse = (discover) => resolveDiscovery({ discover, joinSecret: 'x'.repeat(32), voters: 1 }, 0)!

function unlessRefused<T>(code: string, read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    expect(error).toMatchObject({ code })
    return undefined
  }
}

test('a greeting survives a call, and shares no memory with its frame', async () => {
  const property = fc.property(greetings, (greeting) => {
    const frame = encodeCall({ id: 1, method: 'greet', params: encodeGreeting(greeting) })
    const decoded = decodeGreeting(decodeCall(frame).params)
    frame.fill(0)
    expect(decoded).toEqual(greeting)
  })
  await fc.assert(property, runs)
})

test('a greeting with any value in a field is malformed or well typed', async () => {
  const values = fc.oneof(fc.anything({ withTypedArray: true }), fc.uint8Array())
  const property = fc.property(greetings, fc.constantFrom(...Object.keys(fields)), values, (greeting, name, value) => {
    expect(unlessRefused('MalformedFrame', () => decodeGreeting(value))).toBeUndefined()
    const decoded = unlessRefused('MalformedFrame', () => decodeGreeting({ ...greeting, [name]: value })) ?? greeting
    expect(decoded[name].constructor).toBe(greeting[name].constructor)
    expect([decoded.incarnation.length, decoded.keys.length]).toEqual([16, 64])
  })
  await fc.assert(property, runs)
})

test('a list means the same as an array, in capitals, and with any separator', async () => {
  const hosts = fc.constantFrom('a', 'dns', 'shop-0.peers', '10.0.0.1', 'fd00::1')
  const address = fc.tuple(hosts, fc.integer({ min: 1, max: 65_535 })).map((parts) => formatAddress(...parts))
  const separators = fc.constantFrom(',', ', ', ' ', '\r\n')
  const property = fc.property(fc.uniqueArray(address, { minLength: 1 }), separators, (list, separator) => {
    expect(parse(list).list).toEqual(list)
    expect(parse(list.join(separator).toUpperCase() + separator).list).toEqual(list)
  })
  await fc.assert(property, runs)
})

test('any value of discover is refused, or gives addresses that can be dialed', async () => {
  const pieces = fc.constantFrom('dns:', 'a', 'a:1', ':1', ':0', ':65536', '[::]', '[::1]', '0.0.0.0', ',', ' ', '//')
  const texts = fc.array(pieces, { maxLength: 4 }).map((parts) => parts.join(''))
  const property = fc.property(fc.oneof(texts, fc.array(texts), fc.jsonValue()), (discover) => {
    const options = unlessRefused('InvalidArgument', () => parse(discover))
    if (options === undefined) return
    expect(options.list.length === 0).toBe(options.dns !== undefined)
    for (const { host, port } of options.dns ? [options.dns] : options.list.map(parseAddress)) {
      expect(port).toBeGreaterThan(0)
      expect(['', '::', '0.0.0.0']).not.toContain(host)
    }
  })
  await fc.assert(property, { ...runs, numRuns: 1_000 })
})
