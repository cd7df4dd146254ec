/** A callback of the application that fails does not stop its member. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { errorOutput, silentLogger, utf8, warnedKinds } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { CallsWorld } from '../calls/samples.ts'

function throws(): never {
  throw new Error('broken')
}

let warnings: string[]

beforeEach(() => {
  warnings = []
  warnedKinds.clear()
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
  vi.spyOn(errorOutput, 'write').mockImplementation((text) => void warnings.push(text))
})

afterEach(() => vi.restoreAllMocks())

describe.each([
  ['throws', throws],
  ['rejects', async () => throws()],
])('a node goes on if this %s:', (_, fail: () => unknown) => {
  test('its logger and its metrics', async () => {
    using world = new CallsWorld()
    const logger = { debug: fail, info: fail, warn: fail, error: fail, child: throws }
    const metrics = { add: fail, set: fail, observe: fail }
    await using node = await world.node({ logger, metrics })
    await expect(node.auth.userDelete('nobody')).rejects.toMatchObject({ code: 'UserNotFound' })
    await node.store.put('k', 'v')
    expect(node.metrics).toBe(metrics)
    expect(warnings.filter((line) => line.endsWith('broken')).sort()).toEqual([
      'the logger has failed: broken',
      'the option metrics has failed: broken',
    ])
    expect(warnings).toContainEqual(expect.stringMatching(/^administrative act failed.*UserNotFound/))
  })

  test("the listener of its engine's watch", async () => {
    using world = new CallsWorld()
    await using node = await world.node()
    const request = { range: { start: utf8('k') }, fromRevision: 1, puts: true, creditBytes: 1 << 20, progressMs: 0 }
    const delivered = vi.fn(fail)
    node.engine.watch(request, { opened: fail, delivered, progress: fail, ended: fail })
    await using other = node.store.watch({ key: 'k' })
    await other.opened
    for (const value of ['1', '2']) {
      await node.store.put('k', value)
      expect((await other.next()).value.events[0].entry.text()).toBe(value)
    }
    expect(delivered).toHaveBeenCalledTimes(2)
    expect(warnings).toContainEqual(expect.stringContaining('the listener of a watch has failed'))
  })

  test('a handler on its port', async () => {
    const logger = { ...silentLogger, error: vi.fn() }
    const webSocket = () => (socket) => socket.start({ message: fail, drain() {}, close() {} })
    await using node = await openNode({ listen: '127.0.0.1:0', http: fail, http2: fail, webSocket, logger })
    await expect(fetch(`http://${node.address}/`)).rejects.toThrow('fetch failed')
    await new Promise((closed) =>
      connect(`http://${node.address}`)
        .on('error', () => {})
        .on('close', closed),
    )
    const socket = new WebSocket(`ws://${node.address}/chat`)
    await once(
      socket.on('open', () => socket.send('hello')),
      'close',
    )
    await node.store.put('k', 'v')
    expect(logger.error.mock.calls.map(([{ reason }]) => reason)).toEqual(['broken', 'broken', 'broken'])
  })
})
