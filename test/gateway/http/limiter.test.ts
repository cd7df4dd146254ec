/** The arithmetic of callers' limits, without a network. */
import { EventEmitter } from 'node:events'
import { BlockList } from 'node:net'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { readCallerLimits } from '../../../src/platform/gateway/http/codec.ts'
import { isInRanges, readAddress, readRange } from '../../../src/platform/gateway/http/limits/addresses.ts'
import { CallerLimiter } from '../../../src/platform/gateway/http/limits/limiter.ts'
import { TokenBuckets } from '../../../src/platform/gateway/http/limits/token-buckets.ts'
import { VirtualTime } from '../../net/schedulers.ts'

function limiterOf({ isBehindProxy = false, ...flags }, time = new VirtualTime()) {
  const ports = { clock: time, scheduler: time, logger: silentLogger }
  return new CallerLimiter(readCallerLimits(flags), { ...ports, isBehindProxy, refused: () => undefined })
}

const listed = { isBehindProxy: true, callerProxies: ['10.0.0.0/8'] }

// Each request is the address of its peer, and then its X-Forwarded-For.
test.each([
  [{}, ['192.0.2.1'], ['::ffff:192.0.2.1'], true],
  [{}, ['::ffff:192.0.2.1'], ['::ffff:192.0.2.2'], false],
  [{}, ['2001:db8::1'], ['2001:DB8:0:0:f::2%eth0'], true],
  [{}, ['fe80::1'], ['fe80::2%br-1a2b'], true],
  [{}, ['2001:db8::1'], ['2001:db8:0:1::1'], false],
  [{ callerIpv6Prefix: 56 }, ['2001:db8::1'], ['2001:db8:0:1::1'], true],
  [{}, ['10.0.0.1', '192.0.2.1'], ['10.0.0.1', '192.0.2.2'], true],
  [{ isBehindProxy: true }, ['10.0.0.1', '192.0.2.1:5'], ['10.0.0.1', '192.0.2.2:5'], false],
  [{ isBehindProxy: true }, ['10.0.0.1', '192.0.2.8, 192.0.2.1'], ['10.0.0.2', '192.0.2.9,192.0.2.1'], true],
  [listed, ['::ffff:10.0.0.1', '[2001:db8::1]:5, 10.0.0.2:7'], ['2001:db8::1'], true],
  [listed, ['192.0.2.1', '192.0.2.8'], ['192.0.2.1', '192.0.2.9'], true],
  [listed, ['10.0.0.1', '192.0.2.8, unknown'], ['10.0.0.1'], true],
  // whitequark/ipaddr.js#16: a leading zero may be read as octal, so such an entry is no address.
  [listed, ['10.0.0.1', '192.0.2.010'], ['10.0.0.1'], true],
  [{ callerExempt: ['192.0.2.0/24'] }, ['192.0.2.1'], ['192.0.2.1'], false],
  [{ ...listed, callerExempt: ['10.0.0.1'] }, ['10.0.0.1', '192.0.2.1'], ['10.0.0.1', '192.0.2.1'], true],
])('with %j, whether %j uses up the rate of %j is %s', (flags, first, second, isShared) => {
  const limiter = limiterOf({ callerRate: '1/s', ...flags })
  const verdicts = [first, second].map(([remoteAddress, header]) => limiter.admitRequest({ remoteAddress }, header))
  expect(verdicts.map(({ refusal }) => refusal !== undefined)).toEqual([false, isShared])
})

test.each([
  ['ipv4', fc.ipV4(), 32],
  ['ipv6', fc.ipV6(), 128],
])("ranges of %s hold the same addresses as Node's", async (family, address, max) => {
  const property = fc.property(address, address, fc.nat({ max }), (network, other, bits) => {
    const list = new BlockList()
    list.addSubnet(network, bits, family)
    expect(isInRanges(readAddress(other), [readRange(`${network}/${bits}`)])).toBe(list.check(other, family))
  })
  await fc.assert(property, { numRuns: 1_000 })
})

test('a bucket refills at its rate up to its burst, and refusals cost nothing', () => {
  const buckets = new TokenBuckets(readCallerLimits({ callerRate: '60r/m', callerBurst: 2 }).rate)
  const times = [0, 0, 0, 500, 1_000, 9_000, 9_000, 9_000]
  expect(times.map((nowMs) => buckets.take('a', nowMs))).toEqual([0, 0, 1_000, 500, 0, 0, 0, 1_000])
})

test('a full table forgets silent callers, keeps busy ones, and admits new ones', () => {
  const buckets = new TokenBuckets({ intervalMs: 1_000, burst: 1 }, 4)
  for (const caller of ['silent', 'busy']) buckets.take(caller, 0)
  for (let n = 0; n < 9; n++) expect([buckets.take(`new ${n}`, 0), buckets.take('busy', 0)]).toEqual([0, 1_000])
  expect(buckets.take('silent', 0)).toBe(0)
})

test('a few surplus connections stay for a moment, and one takes a place that becomes free', async () => {
  const time = new VirtualTime()
  const limiter = limiterOf({ callerConnections: 1 }, time)
  const open = new Set()
  const sockets = Array.from({ length: 30 }, (_, remotePort) => {
    const destroy = () => open.delete(remotePort) && socket.emit('close')
    const socket = Object.assign(new EventEmitter(), { remoteAddress: '192.0.2.1', remotePort, destroy })
    if (limiter.admitConnection(socket)) open.add(remotePort)
    return socket
  })
  expect([open.size, limiter.admitRequest(sockets[3]).refusal.limit]).toEqual([17, 'connections'])
  sockets[0].destroy()
  expect(limiter.admitRequest(sockets[3]).refusal).toBeUndefined()
  await time.pass(5_000)
  expect([...open]).toEqual([3])
})

test.each([
  ...['20', '0/s', '1.5/s', '5/ms', ''].map((callerRate) => [{ callerRate }, '--caller-rate: expected a rate']),
  ...['proxy', '10.0.0.0/33', '10.0.0.0/', ''].map((one) => [
    { callerRate: '1/s', callerProxies: [one] },
    'or a range',
  ]),
  [{ callerConnections: 0 }, 'from 1 to'],
  [{ callerConnections: 1, callerIpv6Prefix: 129 }, 'from 1 to 128'],
  [{ callerBurst: 5 }, 'it needs --caller-rate'],
  [{ callerExempt: ['::1'] }, '--caller-exempt: it needs'],
])('the flags %j are refused', (flags, message) => {
  expect(() => readCallerLimits(flags)).toThrow(message)
})
