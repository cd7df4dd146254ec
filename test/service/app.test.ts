import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { NitroError, silentLogger, utf8 } from '../../base/index.ts'
import { openNode } from '../../src/index.ts'
import { servicesPrefix } from '../../src/platform/service/codec.ts'
import { hostsIn } from '../../src/platform/service/listen-address.ts'
import { ServiceError, createApp, env, file, fixed, stored } from '../../src/platform/service/index.ts'
import type { App, AppOptions, Config, Plugin } from '../../src/platform/service/index.ts'

/** A process without an environment, whose signals the test sends. */
class TestHost {
  readonly environment: Record<string, string> = {}
  readonly logger = silentLogger
  readonly files = new Map<string, Uint8Array>()
  private end: (signal: string) => void = () => undefined

  readFile(path: string): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.files.get(path))
  }

  onEnd(end: (signal: string) => void): () => void {
    this.end = end
    return () => (this.end = () => undefined)
  }

  signal(name: string): void {
    this.end(name)
  }
}

const opened: { close(): Promise<unknown> }[] = []
const opens = <T extends { close(): Promise<unknown> }>(one: T): T => {
  opened.push(one)
  return one
}
const appOf = (options: AppOptions = {}, host = new TestHost()): App =>
  opens(createApp({ ...options, ports: { ...options.ports, host } }))
const hello = ({ name }: { name: string }): { message: string } => ({ message: `Hello ${name}` })

afterEach(async () => {
  for (const one of opened.splice(0).reverse()) await one.close()
})

describe('options', () => {
  test.each<[string, unknown, string]>([
    ['an unknown option', { lisen: 8080 }, 'lisen: createApp has no such option'],
    ['no object', 'greeter', 'what createApp is given must be an object'],
    ['a name that is none', { name: '' }, 'name is ""'],
    ['a port that is none', { listen: 70_000 }, 'listen is 70000'],
    ['an address that is none', { listen: 'localhost' }, 'listen is "localhost"'],
    ['a range from high to low', { listen: 'localhost:8100-8000' }, 'listen is "localhost:8100-8000"'],
    ['a namespace with a slash', { namespace: 'a/b' }, 'namespace is "a/b"'],
    ['endpoints that are none', { cluster: [] }, 'cluster is an object'],
    ['a timeout that is none', { timeoutMs: -1 }, 'timeoutMs is -1'],
    ['an unknown limit', { limits: { calls: 3 } }, 'limits.calls: there is no such limit'],
    ['a limit of nothing', { limits: { callsMax: 0 } }, 'limits.callsMax is 0'],
    ['every origin', { allowOrigin: ['*'] }, 'allowOrigin'],
    ['discovery without a scheme', { discovery: '127.0.0.1:1' }, 'the address in the option discovery'],
    ['numbers as metadata', { metadata: { zone: 1 } }, 'metadata is an object'],
    ['a plugin without a name', { plugins: [{}] }, 'plugins is an object'],
  ])('%s is refused, and the option is named', (_what, options, message) => {
    expect(() => createApp(options as AppOptions)).toThrow(
      expect.objectContaining({ code: 'InvalidArgument', message: expect.stringContaining(message) }),
    )
  })

  test('come from the environment where they are absent', async () => {
    const host = new TestHost()
    Object.assign(host.environment, { NITROSTATE_APP_NAME: 'greeter\r', NITROSTATE_APP_LISTEN: ' 127.0.0.1:0\r\n' })
    const app = appOf({}, host).handle({ hello })
    await app.start()
    expect(app.address).toMatch(/^127\.0\.0\.1:\d+$/)
    expect(await app.call('greeter', 'hello', { name: 'Ada' })).toEqual({ message: 'Hello Ada' })
    Object.assign(host.environment, { NITROSTATE_APP_LISTEN: 'nowhere' })
    expect(() => appOf({}, host)).toThrow('listen is "nowhere"')
  })

  test('of a runner name the entry in the registry, and advertise the port that was free', async () => {
    const node = await openNode()
    opens(node)
    const host = new TestHost()
    Object.assign(host.environment, {
      NITROSTATE_APP_INSTANCE: 'a1/default/app/1/0abc',
      NITROSTATE_APP_ADVERTISE: 'localhost:0',
    })
    const app = appOf({ cluster: node }, host).handle({ hello })
    await app.start()
    const address = app.address?.replace('127.0.0.1', 'localhost')
    expect((await app.instances('app')).instances).toMatchObject([{ id: expect.stringMatching(/^0abc-/), address }])
  })

  test('of a runner make an app without handlers register, too, where no call or broadcast finds it', async () => {
    const node = await openNode()
    opens(node)
    const host = new TestHost()
    Object.assign(host.environment, {
      NITROSTATE_APP_INSTANCE: 'a1/default/app/1/0abc',
      NITROSTATE_APP_LISTEN: '127.0.0.1:0',
    })
    await appOf({ cluster: node }, host).start()
    const { entries } = await node.store.range({ prefix: servicesPrefix('default') })
    expect(entries.map((entry) => entry.keyText())).toEqual([expect.stringMatching(/\/topics\/0abc-/)])
    const other = appOf({ cluster: node })
    expect((await other.services()).map(({ name }) => name)).not.toContain('app')
    expect(await other.broadcast('news', 1)).toEqual({ delivered: 0, failed: 0 })
  })

  test('a variable that was likely mistyped is refused, others are not', () => {
    const host = new TestHost()
    Object.assign(host.environment, {
      NITROSTATE_APP_PORT: 'tcp://10.0.0.1:80',
      NITROSTATE_APP_NAME: 'a',
    })
    appOf({}, host)
    Object.assign(host.environment, { NITROSTATE_APP_RECORD: 'postgres://db/shop' })
    expect(() => appOf({}, host)).toThrow(
      'NITROSTATE_APP_RECORD is no variable of apps; did you mean NITROSTATE_APP_RECORDS?',
    )
  })

  test('a range of ports gives the first free one, and an error if there is none', async () => {
    const taken = createServer()
    await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve))
    opens({ close: () => new Promise((resolve) => taken.close(resolve)) })
    const { port } = taken.address() as AddressInfo
    const alone = appOf({ listen: `127.0.0.1:${port}-${port}` }).handle({ hello })
    await expect(alone.start()).rejects.toMatchObject({ code: 'AddressInUse' })
    const next = appOf({ listen: `127.0.0.1:${port}-${port + 20}` }).handle({ hello })
    await next.start()
    expect(Number(next.address?.split(':')[1])).toBeGreaterThan(port)
  })

  test('the names in its addresses are names of the app', () => {
    expect(hostsIn('box.example:8080', 'tcp:inner:8000-8100')).toEqual(['box.example', 'inner'])
    expect(hostsIn(8080, ':8080', 'unix:8080', '[::1]:8080', undefined)).toEqual([])
  })

  test('an app without an identity listens on this machine only', async () => {
    const app = appOf({ listen: '0.0.0.0:0' }).handle({ hello })
    await expect(app.start()).rejects.toMatchObject({ code: 'InsecureAddress' })
  })
})

describe('an app alone', () => {
  test('calls itself without a port, also while it starts', async () => {
    const app = appOf()
      .name('helloworld')
      .handle({ Handler: { call: hello } })
    const running = app.run()
    expect(await app.call('helloworld', 'Handler.Call', { name: 'Alice' })).toEqual({ message: 'Hello Alice' })
    expect(app.address).toBeUndefined()
    expect(await app.services()).toEqual([{ name: 'helloworld', instances: 1, versions: [] }])
    await app.close()
    await running
  })

  test('says why it finds no services of others, and which of its own was likely meant', async () => {
    const app = appOf({ name: 'greeter' }).handle({ hello })
    await app.start()
    await expect(app.call('billing', 'charge')).rejects.toThrow(
      'no instance of billing is known; without the option cluster or discovery, an app finds only its own services',
    )
    await expect(app.call('greter', 'hello')).rejects.toThrow('no instance of greter is known; did you mean greeter?')
  })

  test('keeps what handlers write in a node in memory', async () => {
    await using cluster = await openNode()
    await using app = appOf({ name: 'notes', cluster })
    app.handle({
      async add({ text }: { text: string }, context) {
        await context.txn().commit()
        const { store } = await app.state()
        await store.put('note', text)
        return (await store.get('note'))?.text()
      },
    })
    await app.start()
    expect(await app.call('notes', 'add', { text: 'milk' })).toBe('milk')
  })

  test('follows its configuration, also in its node, until it ends', async () => {
    const host = new TestHost()
    host.files.set('notes.json', utf8('{ "words": { "a": "file", "b": "file" } }'))
    Object.assign(host.environment, { WORDS_B: 'variable' })
    await using cluster = await openNode()
    const app = appOf({ cluster }, host)
    const { store } = cluster
    await store.put('notes/words/c', 'key')
    const config = await app.config({ sources: [file('notes.json'), stored('notes/'), env()] })
    expect(config.value).toEqual({ words: { a: 'file', b: 'variable', c: 'key' } })
    const values: unknown[] = []
    const reading = (async () => {
      for await (const value of config) values.push(value)
    })()
    await store.put('notes/words/c', 'another key')
    for await (const { words } of config as Config<{ words: { c: string } }>) if (words.c !== 'key') break
    await app.close()
    await reading
    expect(values.at(-1)).toEqual({ words: { a: 'file', b: 'variable', c: 'another key' } })
    await expect(app.config()).rejects.toMatchObject({ code: 'Closed' })
  })

  test('refuses handlers that collide, and handlers after its start', async () => {
    const app = appOf({ name: 'greeter' }).handle({ sayHello: hello })
    expect(() => app.handle({ 'say-hello': hello })).toThrow('two handlers')
    await app.start()
    expect(() => app.handle({ other: hello })).toThrow('before the app starts')
  })

  test('refuses options of calls that do not exist, and says which call has failed', async () => {
    const app = appOf({ name: 'greeter' }).handle({
      refuse: () => Promise.reject(new ServiceError('Tired', 'come back later')),
    })
    await app.start()
    const typo = { timeoutMS: 5 } as object
    await expect(app.call('greeter', 'refuse', {}, typo)).rejects.toThrow(
      'timeoutMS: a call has no such option; did you mean timeoutMs?',
    )
    const error: unknown = await app.call('greeter', 'Refuse').catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ reason: 'Tired', stack: expect.stringContaining('at the call of greeter.refuse') })
  })

  test('after its end it answers Closed', async () => {
    const app = appOf({ name: 'greeter' }).handle({ hello })
    await app.start()
    await app.close()
    await expect(app.call('greeter', 'hello', { name: 'Ada' })).rejects.toMatchObject({ code: 'Closed' })
    await expect(app.state()).rejects.toMatchObject({ code: 'Closed' })
    await expect(app.start()).resolves.toBeUndefined()
  })
})

describe('apps of one cluster', () => {
  test('find each other, and no services of other namespaces', async () => {
    const cluster = opens(await openNode())
    await cluster.ready()
    await appOf({ cluster, name: 'greeter', version: '1.2.0' }).handle({ hello }).start()
    const caller = appOf({ cluster })
    expect(await caller.call('greeter', 'hello', { name: 'Ada' })).toEqual({ message: 'Hello Ada' })
    expect(await caller.services()).toEqual([{ name: 'greeter', instances: 1, versions: ['1.2.0'] }])
    const stranger = appOf({ cluster, namespace: 'elsewhere' })
    await expect(stranger.call('greeter', 'hello', {})).rejects.toMatchObject({ code: 'ServiceNotFound' })
  })

  test('by addresses alone, an app is told how to enter a cluster that encrypts', async () => {
    const node = opens(await openNode({ listen: '127.0.0.1:0', tls: 'on' }))
    await node.ready()
    const app = appOf({ cluster: [node.address] }).handle({ hello })
    await expect(app.start()).rejects.toMatchObject({
      code: 'EncryptionRequired',
      message: expect.stringMatching(/invite --service .* leave out the option cluster$/) as string,
    })
    const host = new TestHost()
    Object.assign(host.environment, { NITROSTATE_INVITE: 'nsi1.any' })
    await expect(appOf({ cluster: [node.address] }, host).start()).rejects.toThrow('NITROSTATE_INVITE is set, but')
  })

  test('a call from a handler has no more time than its caller', async () => {
    const cluster = opens(await openNode())
    await cluster.ready()
    const inner = appOf({ cluster, name: 'inner' }).handle({ left: (_input, { remainingMs }) => remainingMs })
    const outer = appOf({ cluster, name: 'outer' })
    outer.handle({
      ask: () => outer.call('inner', 'left'),
      detached: () => outer.call('inner', 'left', {}, { detached: true, timeoutMs: 60_000 }),
    })
    await Promise.all([inner.start(), outer.start()])
    const caller = appOf({ cluster })
    expect(await caller.call<number>('outer', 'ask', {}, { timeoutMs: 5_000 })).toBeLessThanOrEqual(5_000)
    expect(await caller.call<number>('outer', 'detached', {}, { timeoutMs: 5_000 })).toBeGreaterThan(5_000)
  })
})

describe('the life of an app', () => {
  test('a signal ends it when its calls have ended', async () => {
    const host = new TestHost()
    let release: (value: string) => void = () => undefined
    const app = appOf({ name: 'slow', listen: 0 }, host)
    const begun = new Promise<void>((begin) => {
      app.handle({
        wait: () => {
          begin()
          return new Promise((resolve) => (release = resolve))
        },
      })
    })
    const running = app.run()
    await app.start()
    const caller = appOf({ discovery: fixed({ slow: [app.address as string] }) })
    const answer = caller.call('slow', 'wait')
    await begun
    host.signal('SIGTERM')
    release('done')
    expect(await answer).toBe('done')
    await running
  })

  test('that is asked for during a start that fails', async () => {
    let fail: (error: Error) => void = () => undefined
    const start = (): Promise<void> => new Promise((_, reject) => (fail = reject))
    const app = appOf({ listen: 0, plugins: [{ name: 'slow', start }] }).handle({ hello })
    const running = app.run()
    await expect.poll(() => fail.length).toBe(1)
    const closing = app.close()
    fail(new Error('no'))
    await expect(running).rejects.toThrow('no')
    await closing
  })

  test('that is asked for while the start waits for a lost cluster to register the app', async () => {
    const node = opens(await openNode())
    await node.ready()
    const away = new NitroError('Unavailable', 'no endpoint can be reached', { retryable: true })
    const session = vi.spyOn(node, 'session').mockRejectedValue(away)
    const host = new TestHost()
    const running = appOf({ cluster: node, name: 'greeter' }, host).handle({ hello }).run()
    await expect.poll(() => session.mock.calls.length).toBeGreaterThan(0)
    host.signal('SIGTERM')
    await expect(running).resolves.toBeUndefined()
  })

  test('that does not wait for a lost cluster to end the session of idempotency keys', async () => {
    const node = opens(await openNode())
    await node.ready()
    const app = appOf({ cluster: node, name: 'greeter' }).handle({ hello })
    await app.start()
    const claims = await node.session()
    vi.spyOn(node, 'session').mockResolvedValue(claims)
    const ending = vi.spyOn(claims, Symbol.asyncDispose).mockReturnValue(new Promise(() => undefined))
    await app.call('greeter', 'hello', { name: 'Jane' }, { idempotencyKey: 'a' })
    await app.close()
    expect(ending).toHaveBeenCalled()
  })

  test('for each who waits for it, also afterwards, and then it listens nowhere', async () => {
    const app = appOf({ listen: 0 }).handle({ hello })
    const running = [app.run(), app.run()]
    await app.start()
    await app.close()
    await Promise.all([...running, app.run()])
    expect(app.address).toBeUndefined()
  })

  test('once: it ends after one call', async () => {
    const app = appOf({ name: 'greeter', listen: 0 }).handle({ hello })
    const running = app.run({ once: true })
    await app.start()
    const caller = appOf({ discovery: fixed({ greeter: [app.address as string] }), timeoutMs: 200 })
    const answers = await Promise.allSettled([1, 2, 3].map(() => caller.call('greeter', 'hello', { name: 'Ada' })))
    await running
    expect(answers.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
  })

  test('plugins see its steps, and go around its calls', async () => {
    const steps: string[] = []
    const plugin = (name: string): Plugin => ({
      name,
      start: () => steps.push(`${name} start`),
      ready: (app) => steps.push(`${name} ready ${app.address === undefined}`),
      drain: () => steps.push(`${name} drain`),
      stop: () => steps.push(`${name} stop`),
      call: async ({ endpoint }, next) => {
        steps.push(`${name} calls ${endpoint}`)
        return next()
      },
      handle: async ({ endpoint }, next) => {
        steps.push(`${name} handles ${endpoint}`)
        return next()
      },
    })
    const app = appOf({ name: 'greeter', plugins: [plugin('a'), plugin('b')] }).handle({ hello })
    await app.start()
    await app.call('greeter', 'hello', { name: 'Ada' })
    await app.close()
    expect(steps).toEqual([
      ...['a start', 'b start', 'a ready true', 'b ready true'],
      ...['a calls hello', 'b calls hello', 'a handles hello', 'b handles hello'],
      ...['b drain', 'a drain', 'b stop', 'a stop'],
    ])
  })

  test('a plugin that fails ends the start, and what was opened is closed', async () => {
    const seen: string[] = []
    const failing: Plugin = {
      name: 'failing',
      ready: () => {
        throw new Error('no')
      },
      stop: () => seen.push('stop'),
    }
    const app = appOf({ name: 'greeter', listen: 0, plugins: [failing] }).handle({ hello })
    await expect(app.run()).rejects.toThrow('no')
    expect(seen).toEqual(['stop'])
  })
})
