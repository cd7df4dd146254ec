import dns from 'node:dns'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import { NameResolver } from '../../net/link/name-resolver.ts'
import { socketTransport } from '../../net/node.ts'
import { LookupProcess } from '../../net/sockets/lookup-process.ts'
import { VirtualTime } from './schedulers.ts'
import { dialing, listening } from './tls-fixtures.ts'

afterEach(() => vi.restoreAllMocks())

describe('the resolver', () => {
  /** Names that begin with "dead" fail after 10 s, "slow" is found after 5 s, and others after 1 ms. */
  function setUp() {
    const time = new VirtualTime()
    const pool = []
    const isolated = []
    const lookUpIn = (asked) => (host) =>
      new Promise((resolve, reject) => {
        asked.push(host)
        if (host.startsWith('dead')) time.after(10_000, () => reject(new Error('EAI_AGAIN')))
        else time.after(host === 'slow' ? 5_000 : 1, () => resolve(`address of ${host}`))
      })
    const lookUps = { lookUp: lookUpIn(pool), lookUpIsolated: lookUpIn(isolated) }
    const resolver = new NameResolver({ scheduler: time, clock: time, ...lookUps })
    return { time, pool, isolated, ask: (host) => resolver.resolve(host).catch((error) => error.message) }
  }

  test('callers share the look-up of a name, and a failure is not remembered', async () => {
    const { time, pool, isolated, ask } = setUp()
    const first = ask('dead')
    await time.pass(3_000)
    expect(await time.until(Promise.all([first, ask('dead')]))).toEqual(['EAI_AGAIN', 'EAI_AGAIN'])
    void ask('dead')
    expect([pool, isolated]).toEqual([['dead', 'dead'], ['dead']])
  })

  test('a name that waits in a full pool is found outside it', async () => {
    const time = new VirtualTime()
    const lookUps = { lookUp: () => new Promise(() => {}), lookUpIsolated: async (host) => `address of ${host}` }
    const resolver = new NameResolver({ scheduler: time, clock: time, ...lookUps })
    expect([await time.until(resolver.resolve('a')), time.monotonicMs()]).toEqual(['address of a', 500])
  })

  test('quick names take turns in the pool, and are looked up again each time', async () => {
    const { time, pool, isolated, ask } = setUp()
    await time.until(Promise.all(['a', 'b', 'c'].map(ask)))
    await time.until(ask('a'))
    expect([pool, isolated, time.monotonicMs()]).toEqual([['a', 'b', 'c', 'a'], [], 4])
  })

  test('many dead names take one thread, and delay another name by half a second at most', async () => {
    const { time, pool, ask } = setUp()
    for (const host of ['dead1', 'dead2', 'dead3', 'dead4']) void ask(host)
    expect([await time.until(ask('a')), time.monotonicMs()]).toEqual(['address of a', 501])
    expect([await time.until(ask('b')), time.monotonicMs()]).toEqual(['address of b', 502])
    expect(pool).toEqual(['dead1'])
  })

  test('an answer that came too late for its dial serves the next dial, and then expires', async () => {
    const { time, pool, ask } = setUp()
    void ask('slow')
    await time.pass(7_000)
    expect([await time.until(ask('slow')), pool.length]).toEqual(['address of slow', 1])
    await time.pass(3_000)
    void ask('slow')
    expect(pool).toHaveLength(2)
  })
})

test.each([
  ['', 'only'],
  ['', 'never'],
  ['tcp:', 'only'],
])('concurrent dials of "%sname" share one look-up (plain text: %s)', async (prefix, plain) => {
  const transportOf = (encryption) => socketTransport({ scheduler: systemScheduler, encryption })
  const listener = await transportOf(await listening(plain)).listen(`${prefix}127.0.0.1:0`, (link) => link.close())
  onTestFinished(() => listener.close())
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation((_host, _options, done) => {
    systemScheduler.endOfTurn(() => done(null, [{ address: '127.0.0.1', family: 4 }]))
  })
  const transport = transportOf(dialing(plain))
  const address = listener.address.replace('127.0.0.1', `${plain}${prefix.length}.test`)
  const links = await Promise.all([1, 2, 3].map(() => transport.dial(address, { timeoutMs: 20_000 })))
  for (const link of links) link.close()
  expect(lookup).toHaveBeenCalledTimes(1)
})

describe('the child process for look-ups', () => {
  const options = { all: true }

  test('answers as the system does, and is started again after its end', async () => {
    const child = new LookupProcess()
    onTestFinished(() => child.stop())
    const interrupted = child.lookUp('localhost', options)
    child.stop()
    expect(await interrupted).toBe(undefined)
    expect(await child.lookUp('localhost', options)).toEqual(await dns.promises.lookup('localhost', options))
    // This name is too long to be sent to a name server.
    await expect(child.lookUp('x'.repeat(300), options)).rejects.toMatchObject({ code: expect.stringMatching(/^E/) })
  })

  test.each(['/missing/node', '/missing/packaged-app'])('gives no answer if the executable is %s', async (path) => {
    expect(await new LookupProcess(path).lookUp('localhost', options)).toBe(undefined)
  })
})
