import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { concatBytes, encodeValue, isNitroError, silentMetrics, utf8 } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { defineProgram, deployed, programPermissionKey } from '../../execution/index.ts'
import type { Condition } from '../../src/api/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { counterModule, engine, guestModule, wat } from '../support/wasm.ts'
import { World } from './world.ts'

let world: World
let nodes: Node[]
/** By member, a hook that delays the compilation of modules. */
let compiling: Map<string, () => Promise<void>>

beforeEach(() => {
  world = new World()
  nodes = []
  compiling = new Map()
  world.wasm = (name) => {
    const compile: Wasm['compile'] = async (bytes) => {
      await compiling.get(name)?.()
      return new engine.Module(bytes)
    }
    return Object.create(engine, { compile: { value: compile } }) as Wasm
  }
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

async function open(...args: Parameters<World['open']>): Promise<Node> {
  const node = await world.open(...args)
  nodes.push(node)
  return node
}

async function three(): Promise<[Node, Node, Node]> {
  nodes = await world.form('a', 'b', 'c')
  await nodes[0]?.store.put('begun', '')
  return nodes.toSorted((a, b) => Number(b.status().role === 'leader') - Number(a.status().role === 'leader')) as never
}

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no failure',
    (error: unknown) => (isNitroError(error) ? `${error.code}: ${error.message}` : String(error)),
  )

/** Builds a custom WebAssembly section with `length` bytes of content. */
function custom(name: string, length: number): Uint8Array {
  const size = 1 + name.length + length
  const head = Uint8Array.of(0, size | 0x80, (size >> 7) | 0x80, (size >> 14) | 0x80, size >> 21, name.length)
  return concatBytes([head, utf8(name), new Uint8Array(length)])
}

describe('a deploy', () => {
  test('through any member returns once all calls get the module, and deploys of one name take turns', async () => {
    const [leader, follower, other] = await three()
    const programs = [
      deployed<{ add(args: object): number; step(): number }, 'counter'>('counter', {
        methods: ['add'],
        queries: ['step'],
      }),
    ]
    await using client = await connect({ endpoints: [other.address], programs, ports: world.clientPorts })
    const module = counterModule()
    expect(await follower.admin.deployProgram('counter', module)).toEqual({
      name: 'counter',
      version: 1,
      origin: 1,
      bytes: module.length,
      methods: ['add', 'count', 'step'],
    })
    expect(await client.programs.counter.add({ key: 'visits', by: 2 })).toBe(2)
    const both = await Promise.all(
      [leader, client].map(({ admin }, at) => admin.deployProgram('counter', counterModule(10 + at))),
    )
    expect(both.map(({ version }) => version).toSorted((a, b) => a - b)).toEqual([2, 3])
    const last = both[0]?.version === 3 ? 10 : 11
    expect(await client.programs.counter.step()).toBe(last)
    expect(await client.admin.rollbackProgram('counter')).toMatchObject({ version: 4, origin: 2 })
    expect(await follower.programs.query('counter', 'step', null)).toBe(21 - last)
    await client.admin.removeProgram('counter')
    expect([await leader.admin.listPrograms(), (await leader.store.get('counter/visits'))?.text()]).toEqual([[], '2'])
  })

  test('of a bad module says where and why, and neither it nor a check writes to the log', async () => {
    const [leader, follower] = await three()
    await using client = await world.connect(follower.status().name)
    await client.store.put('session', '')
    const { lastIndex } = leader.status()
    const simd = wat('(module (func $parse (export "p") (drop (v128.const i64x2 0 0))))', { names: true })
    const debugged = concatBytes([simd, custom('.debug_info', 5 << 20)])
    for (const module of [simd, debugged]) {
      expect(await failureOf(client.admin.deployProgram('p', module))).toBe(
        'InvalidModule: function 0 "parse", byte 30: SIMD is not allowed; build without -msimd128',
      )
    }
    const forged = encodeValue({ name: 'p', module: simd, methods: ['p'], delayMs: 1 })
    expect(await failureOf(client.engine.command('nitro modules', 'deploy', forged))).toMatch(/^InvalidModule/)
    expect(await failureOf(client.admin.deployProgram('p', new Uint8Array(5 << 20)))).toMatch(/no WebAssembly/)
    expect(await failureOf(client.admin.deployProgram('p', 'p.wasm' as never))).toMatch(/^InvalidArgument/)
    const module = counterModule()
    const facts = await client.admin.checkProgram('p', concatBytes([module, custom('.debug_info', 5 << 20)]))
    expect([facts.bytes, leader.status().lastIndex]).toEqual([module.length, lastIndex])
  })

  test('is refused the name of a program in code, and a description of a deployed program is none', async () => {
    const programs = [
      defineProgram({ name: 'bank', version: 1, methods: {} }),
      deployed<object, 'counter'>('counter', {}),
    ]
    const { admin } = await open('a', { programs })
    expect(await failureOf(admin.deployProgram('bank', counterModule()))).toMatch(
      /^InvalidArgument: bank is a program in code/,
    )
    expect(await admin.deployProgram('counter', counterModule())).toMatchObject({ version: 1 })
  })

  test('needs the rights to the program and to its whole folder, which are asked for before the module is opened', async () => {
    const node = await open('a')
    const { auth } = node
    await auth.userAdd('root', { password: 'secret' })
    await auth.userGrantRole('root', 'root')
    await auth.userAdd('ada', { password: 'secret' })
    await auth.roleAdd('dev')
    await auth.userGrantRole('ada', 'dev')
    await auth.enable()
    await using client = await connect({
      endpoints: ['a:1'],
      user: 'ada',
      password: 'secret',
      ports: world.clientPorts,
    })
    const attempts = (): Promise<string[]> =>
      Promise.all(
        [
          client.admin.deployProgram('counter', new Uint8Array(1)),
          client.admin.checkProgram('counter', new Uint8Array(1)),
          client.admin.rollbackProgram('counter'),
          client.admin.removeProgram('counter'),
        ].map(async (work) => (await failureOf(work)).split(':')[0] as string),
      )
    const denied = Array(4).fill('PermissionDenied')
    await auth.roleGrantPermission('dev', { access: 'readwrite', key: 'counter/', rangeEnd: 'counter0' })
    expect(await attempts()).toEqual(denied)
    await auth.roleGrantPermission('dev', { access: 'write', key: programPermissionKey('counter') })
    expect(await attempts()).toEqual(['InvalidModule', 'InvalidModule', 'UnknownProgram', 'UnknownProgram'])
    expect(await client.admin.deployProgram('counter', counterModule())).toMatchObject({ version: 1 })
    for (const access of ['read', 'write'] as const) {
      await auth.roleGrantPermission('dev', { access, key: 'counter/', rangeEnd: 'counter0' })
      expect(await attempts()).toEqual(denied)
    }
  })

  test('is UnknownProgram while a member has no WebAssembly to offer', async () => {
    const Memory = function (): never {
      throw new RangeError('could not allocate memory')
    }
    world.wasm = (name) => Object.create(engine, name === 'c' ? { Memory: { value: Memory } } : {}) as Wasm
    for (const { admin } of await three()) {
      const works = [
        admin.deployProgram('p', counterModule()),
        admin.checkProgram('p', counterModule()),
        admin.listPrograms(),
      ]
      for (const failure of await Promise.all(works.map(failureOf))) {
        expect(failure).toMatch(/^UnknownProgram: deployed programs need flag 8/)
      }
    }
  })
})

describe('a member', () => {
  function hold(node: Node): () => void {
    let release = (): void => undefined
    const held = new Promise<void>((resolve) => (release = resolve))
    compiling.set(node.status().name, () => held)
    return release
  }

  test('that is late for the switch waits there, votes meanwhile, and then answers as the others', async () => {
    const [leader, late, other] = await three()
    await leader.admin.deployProgram('counter', counterModule(1))
    const release = hold(late)
    await other.close()
    await leader.admin.deployProgram('counter', counterModule(2))
    expect(await leader.programs.call('counter', 'add', { key: 'k', by: 5 })).toBe(5)
    const asked = late.programs.query('counter', 'step', null)
    await world.pass(2_000)
    expect(late.status().appliedIndex).toBeLessThan(leader.status().appliedIndex)
    release()
    expect(await asked).toBe(2)
    expect((await late.admin.hash()).hash).toBe((await leader.admin.hash()).hash)
  })

  test('begins with a large module at another time than the others, and well before the switch', async () => {
    const [leader, ...followers] = await three()
    const beganMs: number[] = []
    for (const node of followers)
      compiling.set(node.status().name, async () => void beganMs.push(world.time.monotonicMs()))
    await leader.admin.deployProgram(
      'large',
      guestModule(`(data (i32.const 0) "${'x'.repeat(65_536)}") (func (export "f"))`),
    )
    const [first = 0, second = 0] = beganMs
    expect(second - first).toBeGreaterThan(100)
    expect(world.time.monotonicMs() - second).toBeGreaterThan(400)
  })

  test('is ready after a start only when its modules are, and queries wait for them', async () => {
    const before = await open('a')
    await before.admin.deployProgram('counter', counterModule(7))
    const release = hold(before)
    await before.close()
    const node = await open('a')
    const asked = node.programs.query('counter', 'step', null, { consistency: 'committed' })
    await world.pass(500)
    expect(node.status()).toMatchObject({ ready: false, waiting: 'preparing the deployed programs' })
    release()
    await node.ready()
    expect(await asked).toBe(7)
  })

  test('whose engine fails at a module halts with HostFailed, but not if it was only asked to deploy it', async () => {
    const [leader, broken] = await three()
    compiling.set(broken.status().name, () => Promise.reject(new Error('out of memory')))
    expect(await failureOf(broken.admin.deployProgram('counter', counterModule()))).toMatch(/^HostFailed/)
    expect(broken.status().ready).toBe(true)
    await leader.admin.deployProgram('counter', counterModule())
    expect(await broken.stopped).toMatchObject({ code: 'HostFailed' })
    expect(await leader.programs.call('counter', 'step', null)).toBe(1)
  })

  test('counts the calls of each program by their outcome, and hands on what they print', async () => {
    const [calls, printed] = [new Map<string, number>(), [] as string[]]
    const add = (name: string, amount = 1, labels = {}): void => {
      const row = Object.values(labels).join(' ')
      if (name === 'nitrostate_program_calls_total') calls.set(row, (calls.get(row) ?? 0) + amount)
    }
    const node = await open('a', { metrics: { ...silentMetrics, add }, print: (text) => printed.push(text) })
    const methods = `(func (export "say") (call $print 'hi')) (func (export "own") (call $fail 'Own')) (func (export "trap") unreachable)`
    await node.admin.deployProgram('p', guestModule(methods))
    for (const method of ['say', 'say', 'own', 'trap']) await failureOf(node.programs.call('p', method, null))
    await world.pass(100)
    expect([Object.fromEntries(calls), printed]).toEqual([{ 'p ok': 2, 'p failed': 1, 'p Trap': 1 }, ['hi', 'hi']])
  })
})

test('`holds` tells a module whether the lock of its caller is still held', async () => {
  const programs = [deployed<{ f(args: { guard: Condition }): number }, 'p'>('p', { methods: ['f'] })] as const
  const node = (await open('a', { programs })) as Node<typeof programs>
  await node.admin.deployProgram(
    'p',
    guestModule(`(func (export "f") (call $return_int (i64.extend_i32_u (call $holds 'guard'))))`),
  )
  const lock = await node.sync.lock('jobs/7')
  const guard = lock.guard()
  const ask = (): Promise<number> => node.programs.p.f({ guard })
  expect(await ask()).toBe(1)
  await lock.unlock()
  expect(await ask()).toBe(0)
})
