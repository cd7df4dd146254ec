/** The module in real applications of Nest, in a process whose signals and exit are played. */
import { Controller, Post } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger, systemClock, systemScheduler } from '../../base/index.ts'
import { MemoryNetwork } from '../../net/index.ts'
import { MemoryFiles, MemoryKvFactory } from '../../src/disk/index.ts'
import { openNode } from '../../src/index.ts'
import { NITROSTATE, NitroStateModule } from '../../src/nestjs/index.ts'
import { moduleOf } from '../../src/nestjs/module.ts'
import { systemProcess } from '../../src/node/shutdown/process.ts'
import { seededRandom } from '../net/schedulers.ts'

const quiet = { logger: false, abortOnError: false }

function deferred() {
  let resolve
  const promise = new Promise((given) => (resolve = given))
  return { promise, resolve }
}

function playedProcess() {
  const exit = deferred()
  const listeners = new Set<(signal) => void>()
  const host = {
    ...systemProcess,
    logger: silentLogger,
    onSignal: (listener) => (listeners.add(listener), () => void listeners.delete(listener)),
    onUncaught: () => undefined,
    exit: exit.resolve,
  }
  return { host, listeners, exited: exit.promise, signal: () => listeners.forEach((listener) => listener('SIGTERM')) }
}

/** A global module, which Nest would otherwise shut down after ours. Each of its hooks writes to the node. */
function writingModule(steps: string[]) {
  const useFactory = (node) => {
    const write = (step: string) => async (signal?: string) => {
      await node.store.put('step', step)
      steps.push(signal ? `${step} at ${signal}` : step)
    }
    return { onModuleDestroy: write('destroy'), onApplicationShutdown: write('shutdown') }
  }
  return {
    module: class Writing {},
    global: true,
    providers: [{ provide: 'writer', inject: [NITROSTATE], useFactory }],
  }
}

/** Starts an application, and sends it a request that ends when `finish` is called. */
async function serving(providers = []) {
  const played = playedProcess()
  const steps: string[] = []
  const [begun, finished] = [deferred(), deferred()]
  class Orders {
    async order() {
      begun.resolve()
      await finished.promise
      await node.store.put('order', '1')
      steps.push('request')
    }
  }
  Controller()(Orders)
  Post()(Orders.prototype, 'order', Object.getOwnPropertyDescriptor(Orders.prototype, 'order'))
  const imports = [writingModule(steps), moduleOf(played.host, { useFactory: () => ({}) }), writingModule(steps)]
  const app = await NestFactory.create({ module: class App {}, imports, providers, controllers: [Orders] }, quiet)
  const node = app.get(NITROSTATE)
  void node.stopped.then(() => steps.push('node'))
  await app.listen(0, '127.0.0.1')
  const response = fetch(await app.getUrl(), { method: 'POST', headers: { connection: 'close' } })
  await begun.promise
  // This write gives a hook that begins too early the time to show.
  const finish = () => node.store.put('other', '1').then(() => (finished.resolve(), response))
  return { ...played, app, steps, finish }
}

const hooks = (suffix = '') => ['destroy', 'destroy', `shutdown${suffix}`, `shutdown${suffix}`]

test.each([
  ['Nest ignores it', 0],
  ['Nest closes the application', 1],
  ['Nest and a listener of the application both close it', 2],
])('at a signal the requests end, then the hooks run once, and then the node closes, if %s', async (_, closes) => {
  const { app, steps, signal, finish, exited } = await serving()
  signal()
  for (let count = 0; count < closes; count++) void app.close('SIGTERM')
  expect((await finish()).status).toBe(201)
  expect(await exited).toBe(0)
  expect(steps).toEqual(['request', ...hooks(' at SIGTERM'), 'node'])
})

test.each([
  ['Nest ignores the signal', false],
  ['Nest closes the application', true],
])('a hook that fails stops neither the other hooks nor the node, and the exit code is 1, if %s', async (_, closes) => {
  const failing = { provide: 'failing', useValue: { onModuleDestroy: () => Promise.reject(new Error('gone')) } }
  const { app, steps, signal, finish, exited } = await serving([failing])
  signal()
  // At this rejection, the listener of `enableShutdownHooks` would end the process.
  if (closes) app.close('SIGTERM').catch(() => steps.push('exit by Nest'))
  await finish()
  expect(await exited).toBe(1)
  expect(steps).toEqual(['request', ...hooks(' at SIGTERM'), 'node'])
})

test('app.close() closes the node last, and releases the signals', async () => {
  const { app, steps, finish, listeners } = await serving()
  await finish()
  await app.close()
  await vi.waitFor(() => expect(listeners.size).toBe(0))
  expect(steps).toEqual(['request', ...hooks(), 'node'])
})

const contextOf = (imports, module = class App {}) => NestFactory.createApplicationContext({ module, imports }, quiet)

test('the process ends with 1 when the node fails', async () => {
  const { host, exited } = playedProcess()
  const files = new MemoryFiles()
  const ports = { files, kv: new MemoryKvFactory(files) }
  const app = await contextOf([moduleOf(host, { useFactory: () => ({ dataDir: 'data', ports }) })])
  files.crash()
  await expect(app.get(NITROSTATE).store.put('colour', 'blue')).rejects.toMatchObject({ code: 'Closed' })
  expect(await exited).toBe(1)
})

test('nothing is injected before the node is ready, and a signal meanwhile ends the process with 0', async () => {
  const { host, listeners, signal, exited } = playedProcess()
  const [injected, settled] = [vi.fn(), vi.fn()]
  const user = { module: class User {}, providers: [{ provide: 'user', inject: [NITROSTATE], useFactory: injected }] }
  const network = new MemoryNetwork({ clock: systemClock, scheduler: systemScheduler, random: seededRandom(1) })
  const peers = { a: 'a:1', b: 'b:1', c: 'c:1' }
  const alone = { name: 'a', listen: 'a:1', peers, ports: { transport: network.transport('a') } }
  contextOf([moduleOf(host, { useFactory: () => alone }), user]).then(settled, settled)
  await vi.waitFor(() => expect(listeners.size).toBe(1))
  signal()
  expect(await exited).toBe(0)
  expect([injected.mock.calls, settled.mock.calls]).toEqual([[], []])
})

test('a testing module takes no signals, and closes its node', async () => {
  const { host, listeners } = playedProcess()
  const app = await contextOf([moduleOf(host, { useFactory: () => ({}) })], class RootTestModule {})
  expect(listeners.size).toBe(0)
  await app.close()
  expect(await app.get(NITROSTATE).stopped).toBeUndefined()
})

test('a factory can take its settings from a provider, and connect a client, which closes with the application', async () => {
  const node = await openNode({ listen: '127.0.0.1:0' })
  onTestFinished(() => node.close())
  const { host, signal, exited } = playedProcess()
  const settings = {
    module: class Settings {},
    providers: [{ provide: 'at', useValue: node.address }],
    exports: ['at'],
  }
  const useFactory = async (address) => ({ connect: { endpoints: [address] }, drainMs: 5_000 })
  const app = await contextOf([moduleOf(host, { imports: [settings], inject: ['at'], useFactory })])
  await app.get(NITROSTATE).store.put('colour', 'blue')
  expect((await node.store.get('colour')).text()).toBe('blue')
  signal()
  expect(await exited).toBe(0)
  await expect(app.get(NITROSTATE).store.get('colour')).rejects.toMatchObject({ code: 'Closed' })
})

test.each([
  ['a factory that returns nothing', undefined, /must be an object/],
  ['options of a node beside connect', { connect: {}, dataDir: 'data' }, /dataDir/],
  ['a drainMs of 0', { drainMs: 0 }, /drainMs/],
])('the application does not start with %s', async (_, options, message) => {
  const { host } = playedProcess()
  await expect(contextOf([moduleOf(host, { useFactory: () => options })])).rejects.toThrow(message)
})

test('forRootAsync needs a factory', () => {
  expect(() => NitroStateModule.forRootAsync({})).toThrow(/needs a useFactory/)
})
