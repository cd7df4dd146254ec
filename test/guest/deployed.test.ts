/** Typed calls of a deployed program; the types themselves are checked by the compiler. */
import { afterAll, expect, expectTypeOf, test } from 'vitest'
import type { ReadOptions } from '../../src/api/index.ts'
import { connect, deployed } from '../../src/index.ts'
import { World } from '../node/world.ts'
import { counterModule } from '../support/wasm.ts'

interface Addition {
  readonly key: string
  readonly by: number
}

interface Summary {
  readonly name: string
  readonly digest: Uint8Array
  readonly largest?: number
}

interface Counter {
  add(args: Addition): number
  count(args: { key: string }): Promise<number>
  step(): number
  summary(args?: { prefix: string }): Summary
  find(args: { key: string }): Summary | null
  reset(): void
}

const world = new World()
afterAll(() => world.stop())

const counter = deployed<Counter, 'counter'>('counter', { methods: ['add', 'reset'], queries: ['count', 'step'] })

test('calls have the types of the interface, and go through the log only if they are methods', async () => {
  await using node = await world.open('a')
  await node.ready()
  await node.admin.deployProgram('counter', counterModule(7))
  const ports = { clock: world.time, scheduler: world.time, transport: world.network.transport('client') }
  await using client = await connect({ endpoints: ['a:1'], programs: [counter], ports })
  const calls = client.programs.counter

  expect(await calls.add({ key: 'visits', by: 2 })).toBe(2)
  expect(await calls.count({ key: 'visits' }, { consistency: 'linearizable' })).toBe(2)
  expect(await calls.step()).toBe(7)
  await expect(calls.reset()).rejects.toMatchObject({ code: 'UnknownMethod' })

  expectTypeOf(calls.add).parameter(0).toEqualTypeOf<Addition>()
  expectTypeOf<{ key: string; by: string }>().not.toExtend<Parameters<typeof calls.add>[0]>()
  expectTypeOf<[]>().not.toExtend<Parameters<typeof calls.add>>()
  expectTypeOf(calls.add).returns.toEqualTypeOf<Promise<number>>()
  expectTypeOf(calls.count).returns.toEqualTypeOf<Promise<number>>()
  expectTypeOf(calls.count).parameter(1).toEqualTypeOf<ReadOptions | undefined>()
  expectTypeOf(calls.step).parameter(0).toEqualTypeOf<null | undefined>()
  expectTypeOf(calls.reset).returns.toEqualTypeOf<Promise<null>>()
  expectTypeOf<typeof calls.summary>().parameter(0).toEqualTypeOf<{ prefix: string } | null | undefined>()
  expectTypeOf<typeof calls.summary>().returns.resolves.toEqualTypeOf<Summary>()
  expectTypeOf<typeof calls.find>().returns.resolves.toEqualTypeOf<Summary | null>()
  expectTypeOf<keyof typeof calls>().toEqualTypeOf<keyof Counter>()

  const asQuery = deployed<Counter, 'counter'>('counter', { queries: ['add'] })
  await using reader = await connect({ endpoints: ['a:1'], programs: [asQuery], ports })
  const refused = reader.programs.counter.add({ key: 'visits', by: 1 })
  await expect(refused).rejects.toMatchObject({ details: { code: 'ReadOnly' } })
})

test('only functions of the interface can be listed, and each in one list', () => {
  type Lists = Parameters<typeof deployed<Counter, 'counter'>>[1]
  expectTypeOf<{ methods: ['subtract'] }>().not.toExtend<Lists>()
  expect(() => deployed<Counter, 'counter'>('counter', { methods: ['add'], queries: ['add'] })).toThrow(
    'add is a method and a query',
  )
})
