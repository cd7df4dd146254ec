/**
 * Tests the WebAssembly guest libraries of `guest/` with real compilers and a full node. All languages must pass the
 * same tests.
 */
import { readFileSync, rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isNitroError, text, utf8 } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { hostTypes } from '../../execution/wasm/host.ts'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { Sections } from '../../execution/wasm/sections.ts'
import type { WatchBatch } from '../../src/api/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { readSource } from '../sources.ts'
import { build, compile, languages, createBuildFolder } from './compilers.ts'

const manual = readSource('docs/coding/webassembly.md').text
const publicFunctions = {
  c: /^(?:NITRO_HOST|NITRO_LIBC|static inline|__attribute__).*? \*?(?!nitro_)([a-z]\w*)\(/gm,
  rs: /^pub fn (\w+)/gm,
  ts: /\bexport (?:declare )?function (\w+)/g,
}

for (const language of languages) {
  const { name, ending, compiler, needs } = language
  const isSkipped = compiler === undefined && process.env['CI'] === undefined

  describe.skipIf(isSkipped)(isSkipped ? `${name}, which needs ${needs}` : name, () => {
    const printed: string[] = []
    let folder: string
    let world: World
    let node: Node
    let tour: Uint8Array

    beforeAll(async () => {
      folder = createBuildFolder()
      const [counter, built] = await Promise.all([build(language, folder, 'counter'), build(language, folder, 'tour')])
      tour = built
      world = new World()
      node = await world.open('a', { print: (line) => printed.push(line) })
      await node.ready()
      await node.admin.deployProgram('counter', counter)
      await node.admin.deployProgram('tour', tour)
    }, 120_000)

    afterAll(async () => {
      rmSync(folder, { recursive: true })
      await node.close({ transfer: false })
      world.stop()
    })

    /** The result, or the program's code of failure. */
    const call = (method: string, args: Value = null, program = 'tour'): Promise<unknown> =>
      node.programs.call(program, method, args).catch((error: unknown) => {
        if (!isNitroError(error, 'ProgramError')) throw error
        return { failed: error.details['code'] }
      })
    const stored = async (key: string): Promise<string | undefined> => (await node.store.get(key))?.text()
    const list = async (args: Record<string, Value>): Promise<string> =>
      text((await call('list', { limit: 0, reverse: false, ...args })) as Uint8Array)

    test('the manual shows the counter and its command', () => {
      expect(manual).toContain(readSource(`guest/counter.${ending}`).text)
      expect(manual).toContain(language.counter)
    })

    test('the commands of the manual give modules without warnings', async () => {
      for (const module of [tour, readFileSync(`${folder}/counter.wasm`)])
        expect((await node.admin.checkProgram('any', module)).warnings).toBeUndefined()
    })

    test('the counter adds, refuses, and stores text', async () => {
      const add = (args: Value) => call('add', args, 'counter')
      expect(await add({ key: 'visits', by: 1 })).toBe(1)
      expect(await add({ key: 'visits', by: 41 })).toBe(42)
      expect(await add({ key: 'visits', by: -43 })).toEqual({ failed: 'Negative' })
      const wrong: Value[] = [{ key: 'visits' }, { by: 1 }, { key: 7, by: 1 }, { key: 'visits', by: 0.5 }, null]
      for (const args of wrong) expect(await add(args)).toEqual({ failed: 'BadArguments' })
      expect(await stored('counter/visits')).toBe('42')
    })

    test('the tour uses each function of the library, and through them each of the host', () => {
      const library = readSource(`guest/nitro.${ending === 'c' ? 'h' : ending}`).text
      const names = [...library.matchAll(publicFunctions[ending])].map(([, one]) => one)
      const program = readSource(`test/guest/programs/tour.${ending}`).text
      expect(names.length).toBeGreaterThanOrEqual(Object.keys(hostTypes).length)
      expect(names.filter((one) => !new RegExp(`\\b${one}\\(`).test(program))).toEqual([])
      const imported = new Sections(tour, wasmLimits).imports.map((one) => one.name)
      expect(imported.toSorted()).toEqual(Object.keys(hostTypes).toSorted())
    })

    test('arguments come back as text, as bytes and by their length', async () => {
      for (const word of ['', 'grüß 🌍', 'a\0b', 'é'.repeat(5000)]) {
        const expected = { length: utf8(word).length, text: word, bytes: utf8(word) }
        expect(await call('echo', { name: 'größe', größe: word })).toEqual(expected)
        expect(await call('echo', { name: 'raw', raw: utf8(word) })).toEqual(expected)
      }
      expect(await call('echo', { name: 'absent' })).toEqual({ length: -1 })
      expect(await call('echo', { name: 'number', number: 5 })).toEqual({ failed: 'BadArguments' })
    })

    test('values of any length are stored, read and deleted', async () => {
      for (const value of ['', 'grüß 🌍', 'x'.repeat(256), 'y'.repeat(257), 'é'.repeat(50_000)]) {
        expect(await call('put', { key: 'ключ', value })).toBe(null)
        expect(await stored('tour/ключ')).toBe(value)
        expect(await call('get', { key: 'ключ' })).toBe(value)
      }
      await call('put', { key: 'ключ', value: Uint8Array.of(0xff, 0, 0x80) })
      expect(await call('bytes', { key: 'ключ' })).toEqual(Uint8Array.of(0xff, 0, 0x80))
      expect([await call('remove', { key: 'ключ' }), await call('remove', { key: 'ключ' })]).toEqual([1, 0])
      expect([await call('get', { key: 'ключ' }), await call('bytes', { key: 'ключ' })]).toEqual([null, null])
    })

    test('numbers have 64 bits', async () => {
      await call('twice', { number: -(2n ** 62n) })
      expect(await stored('tour/number')).toBe(String(-(2n ** 63n)))
    })

    test('a failure has its code and undoes the call', async () => {
      expect(await call('refuse', { code: 'Zu spät' })).toEqual({ failed: 'Zu spät' })
      expect(await stored('tour/undone')).toBeUndefined()
    })

    test('scans go both ways, by range and by prefix, over long records and beside other scans', async () => {
      const [longKey, longValue] = [`s/b${'k'.repeat(1000)}`, 'v'.repeat(1000)]
      const records = { '': 'first', 's/a': '1', [longKey]: '2', 's/c': longValue, 's/d': '', s0: 'behind' }
      for (const [key, value] of Object.entries(records)) await call('put', { key, value })
      const within = ['s/a=1;', `${longKey}=2;`, `s/c=${longValue};`, 's/d=;']
      for (const nested of [null, true]) {
        expect(await list({ key: 's/', nested })).toBe(within.join(''))
        expect(await list({ key: 's/', nested, reverse: true })).toBe(within.toReversed().join(''))
        expect(await list({ key: '', end: 'a', nested, reverse: true })).toBe('=first;')
      }
      expect(await list({ key: 's/', limit: 1, reverse: true })).toBe('s/d=;')
      expect(await list({ key: 's/b', end: 's/d' })).toBe(within.slice(1, 3).join(''))
      expect(await list({ key: 's/d', end: '' })).toBe('s/d=;s0=behind;')
      expect(await list({ key: 'nothing' })).toBe('')
    })

    test('a prefix may end in the highest byte', async () => {
      for (const key of [Uint8Array.of(0x61, 0xff, 1), Uint8Array.of(0x62)]) await call('put', { key, value: '' })
      const found = await call('list', { key: Uint8Array.of(0x61, 0xff), limit: 0, reverse: false })
      expect(found).toEqual(Uint8Array.of(0x61, 0xff, 1, ...utf8('=;')))
    })

    test('events reach watches, and prints the option', async () => {
      await using watch = node.store.watch({ key: 'tour/news' })
      await watch.opened
      await call('announce')
      const { events } = (await watch[Symbol.asyncIterator]().next()).value as WatchBatch
      expect(events.map(({ type, entry }) => [type, entry?.text()])).toEqual([['emit', 'grüß']])
      expect(printed.splice(0)).toEqual(['grüß'])
    })

    test('a lease is made, kept and revoked', async () => {
      const lease = (await call('lend', { ttl: 600_000 })) as number
      await new Promise<void>((resolve) => world.time.after(2000, resolve))
      const before = (await call('left', { lease })) as number
      await call('keep', { lease })
      expect(before).toBeLessThanOrEqual(598_000)
      expect(await call('left', { lease })).toBeGreaterThan(before)
      expect(await stored('tour/lent')).toBe('yes')
      await call('revoke', { lease })
      expect([await call('left', { lease }), await stored('tour/lent')]).toEqual([-1, undefined])
    })

    test('a grant is held until it is given back', async () => {
      const lock = await node.sync.lock('door')
      const guard = lock.guard()
      const args = { grant: guard.target === 'held' ? { ...guard.grant } : null }
      expect(await call('held', args)).toBe(1)
      await lock.unlock()
      expect(await call('held', args)).toBe(0)
    })

    test('times, revision and random numbers come from the log', async () => {
      type Moment = Record<'log' | 'wall' | 'revision' | 'random', number>
      const { revision } = await node.store.put('other', '')
      const from = world.time.wallMs()
      const [first, second] = [(await call('moment')) as Moment, (await call('moment')) as Moment]
      expect(first.revision).toBe(revision + 1)
      expect(first.wall).toBeGreaterThanOrEqual(from)
      expect(second.wall).toBeLessThanOrEqual(world.time.wallMs())
      expect(first.log).toBeGreaterThan(0)
      expect(first.log).toBeLessThanOrEqual(world.time.monotonicMs())
      expect(first.random).not.toBe(second.random)
    })

    test('a crash is a trap, says why if it can, and leaves the program whole', async () => {
      const why = { c: /^$/, rs: /on purpose.*tour\.rs|tour\.rs.*on purpose/s, ts: /^on purpose at tour\.ts:\d+/ }
      for (let round = 0; round < 2; round++) {
        expect(await call('crash')).toEqual({ failed: 'Trap' })
        expect(printed.splice(0).join('')).toMatch(why[ending])
      }
    })

    test.each(ending === 'c' ? [100_000] : [])(
      'the header copies %i bytes again and again within the fuel',
      async (length) => {
        expect(await call('library', { length })).toEqual({ text: 'aabctt', order: 3 })
      },
    )

    test.each(language.editions ?? [])('the library compiles without warnings in edition %i', async (edition) => {
      const check = 'rustc --target wasm32-unknown-unknown --crate-type lib --emit metadata nitro.rs'
      expect(await compile(language, folder, `${check} --edition ${edition}`)).toBe('')
    })
  })
}
