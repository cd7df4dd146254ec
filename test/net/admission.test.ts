import { EventEmitter, once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentMetrics, systemClock, systemScheduler } from '../../base/index.ts'
import { clientHello, connectSession, parseAddress, socketTransport } from '../../net/node.ts'
import { Admission } from '../../net/sockets/admission.ts'
import { Descriptors, processDescriptors } from '../../net/sockets/descriptors.ts'
import { openNode } from '../../src/node/index.ts'
import { ManualTimers, VirtualTime } from './schedulers.ts'
import { dialing, listening } from './tls-fixtures.ts'

afterEach(() => vi.restoreAllMocks())

/** A process with 20 of 100 descriptors in use: 50 connections are admitted, and 10 more are provisional. */
function smallProcess(more = {}) {
  const time = new VirtualTime()
  const system = { open: 20, limit: 100 }
  const descriptors = new Descriptors(time, () => ({ ...system }))
  const options = { scheduler: time, clock: time, logger: { warn: vi.fn() }, connectionRefused: vi.fn(), ...more }
  const admission = new Admission(options, descriptors)
  const arrive = (count, to = admission) =>
    Array.from({ length: count }, () => {
      const socket = Object.assign(new EventEmitter(), { bytesRead: 0, destroyed: false })
      socket.destroy = () => {
        socket.destroyed = true
        system.open--
        time.endOfTurn(() => socket.emit('close'))
      }
      system.open++
      to.accept(socket)
      return socket
    })
  const isAdmitted = (socket) => !socket.destroyed && admission.provisionalOf(socket) === undefined
  return { time, system, descriptors, options, admission, arrive, isAdmitted }
}

describe('admission', () => {
  test('a burst of connections leaves the reserve for files free, and is reported once', async () => {
    const { time, system, options, arrive, isAdmitted } = smallProcess()
    expect([arrive(500).filter(isAdmitted).length, system.open]).toEqual([50, 80])
    await time.pass(10_001)
    expect([system.open, options.connectionRefused.mock.calls.length]).toEqual([70, 450])
    expect(options.logger.warn.mock.calls).toEqual([
      [{ connections: 60, reason: expect.stringContaining('100 open files') }, 'refusing new connections'],
    ])
  })

  test('closed connections and a raised limit make room, and new files take it', async () => {
    const { time, system, arrive, isAdmitted } = smallProcess()
    for (const socket of arrive(60).slice(0, 8)) socket.destroy()
    system.open += 5
    await time.pass(1_000)
    expect(arrive(20).filter(isAdmitted)).toHaveLength(3)
    system.limit = 1_000
    await time.pass(1_000)
    expect(arrive(20).filter(isAdmitted)).toHaveLength(20)
  })

  test('the listeners of a process share its descriptors', () => {
    const { options, descriptors, arrive, isAdmitted } = smallProcess()
    arrive(45, new Admission(options, descriptors))
    expect(arrive(20).filter(isAdmitted)).toHaveLength(5)
  })

  test('silent connections do not push out a handshake, and an admitted member stays', async () => {
    const { time, admission, arrive } = smallProcess()
    const member = arrive(100).at(-1)
    member.bytesRead = 1
    arrive(100)
    admission.provisionalOf(member).admit()
    await time.pass(60_000)
    expect(member.destroyed).toBe(false)
  })

  test('members get a chance at the default limit of connections, but not beyond a given one', () => {
    const { system, arrive, isAdmitted } = smallProcess()
    system.limit = 65_536
    const [last, beyond] = arrive(16_385).slice(-2)
    expect([isAdmitted(last), isAdmitted(beyond), beyond.destroyed]).toEqual([true, false, false])
    const capped = smallProcess({ maxConnections: 2 }).arrive(3)
    expect(capped.map(({ destroyed }) => destroyed)).toEqual([false, false, true])
  })

  test('the files of this process are counted', () => {
    vi.spyOn(systemClock, 'monotonicMs').mockReturnValue(Number.MAX_SAFE_INTEGER)
    const files = Array.from({ length: 100 }, () => openSync(import.meta.filename, 'r'))
    const { open, limit } = processDescriptors.usage()
    for (const file of files) closeSync(file)
    expect([open > 100, limit > open]).toEqual([true, true])
  })
})

const runShort = () => vi.spyOn(processDescriptors, 'usage').mockReturnValue({ open: 900, limit: 1_000 })

describe.each(['only', 'never'])('a full port (plain text: %s)', (plain) => {
  async function fullPort(address = '127.0.0.1:0') {
    runShort()
    const scheduler = new ManualTimers()
    const options = { http: (_, response) => response.end('fine'), http2: (socket) => socket.end('served') }
    const transport = socketTransport({
      scheduler,
      clock: steadyClock(),
      encryption: await listening(plain),
      ...options,
    })
    const listener = await transport.listen(address, () => {})
    const sockets = []
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy()
      return listener.close()
    })
    const send = (bytes) => {
      const target = { ...parseAddress(listener.address), rejectUnauthorized: false }
      const socket = plain === 'only' ? connect(target) : connectTls(target)
      sockets.push(socket)
      socket.write(bytes)
      return socket
    }
    return { address: listener.address, send }
  }

  /** Each reading is in a new window, so that no TLS handshake waits for a timer. */
  function steadyClock() {
    let nowMs = 0
    return { monotonicMs: () => (nowMs += 100) }
  }

  test('answers a probe, refuses other requests, and closes both connections', async () => {
    const { send } = await fullPort()
    const get = (path, more = '') => text(send(`GET ${path} HTTP/1.1\r\nHost: x\r\n${more}\r\n`))
    expect(await get('/readyz?verbose')).toMatch(/^HTTP\/1.1 200 .*fine$/s)
    expect(await get('/other')).toMatch(/^HTTP\/1.1 503 .*1000 open files/s)
    expect(await get('/other', 'Transfer-Encoding: chunked\r\n\r\n0\r\n')).toMatch(/^HTTP\/1.1 503 /)
  })

  test('closes a connection of HTTP/2', async () => {
    const { send } = await fullPort()
    expect(await text(send('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')).catch(() => '')).toBe('')
  })

  test('closes the oldest unfinished request to make room', async () => {
    const { send } = await fullPort()
    runShort().mockReturnValue({ open: 10, limit: 10 })
    const oldest = send('GET /')
    await once(oldest, plain === 'only' ? 'connect' : 'secureConnect')
    const ended = text(oldest).catch(() => '')
    expect(await text(send('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n'))).toMatch(/fine$/)
    expect(await ended).toBe('')
  })

  test.each([
    ['127.0.0.1:0', 'status 503'],
    ['tcp:127.0.0.1:0', 'too many connections'],
  ])('refuses a link at %s', async (listen, reason) => {
    const { address } = await fullPort(listen)
    const transport = socketTransport({ scheduler: systemScheduler, encryption: dialing(plain) })
    await expect(transport.dial(address, { timeoutMs: 20_000 })).rejects.toThrow(reason)
  })
})

test('a full node refuses a client with the reason, and lets a member join', async () => {
  runShort()
  const metrics = { ...silentMetrics, add: vi.fn() }
  const full = await openNode({ name: 'b', listen: '127.0.0.1:0', metrics })
  onTestFinished(() => full.close({ transfer: false }))
  await full.ready()
  const timing = { scheduler: systemScheduler, timeoutMs: 20_000 }
  const link = await socketTransport({ scheduler: systemScheduler }).dial(full.address, { timeoutMs: 20_000 })
  const session = connectSession(link, clientHello('', new Uint8Array(16)), { ...timing, verify: () => undefined })
  await expect(session).rejects.toMatchObject({ code: 'Unavailable', message: expect.stringContaining('ulimit -n') })
  expect(metrics.add).toHaveBeenCalledWith('nitrostate_server_connections_refused_total')

  const joined = await openNode({ name: 'a', listen: '127.0.0.1:0', join: [full.address] })
  onTestFinished(() => joined.close({ transfer: false }))
  await full.admin.addMember('a', joined.address)
  await joined.ready()
  await joined.store.put('k', 'v')
  expect((await full.store.get('k'))?.text()).toBe('v')
})
