import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { FakeStore } from './fake-store.ts'
import { runInHarness } from './harness.ts'

test('what export writes, import reads: any bytes, any order of chunks', async () => {
  const record = fc.tuple(
    fc.uint8Array({ minLength: 1, maxLength: 12 }).filter(([first]) => first !== 0), // Those are reserved.
    fc.oneof(
      fc.uint8Array(),
      fc.string().map((text) => Buffer.from(text)),
    ),
  )
  await fc.assert(
    fc.property(fc.array(record, { maxLength: 20 }), async (records) => {
      const from = new FakeStore()
      const to = new FakeStore()
      for (const [key, value] of records) await from.put(key, value)
      const dump = await runInHarness(['export'], { store: from })
      const { code, err } = await runInHarness(['import'], { store: to, input: dump.outBytes })
      const pairs = async (store: FakeStore): Promise<unknown> =>
        (await store.range()).entries.map(({ key, value }) => [[...key], [...value]])
      expect(code).toBe(0)
      expect(await pairs(to)).toEqual(await pairs(from))
      const { count } = await from.range()
      expect(err).toBe(`imported ${count} ${count === 1 ? 'record' : 'records'}\n`)
    }),
    { numRuns: 50 },
  )
})

test('export keeps to its prefix', async () => {
  const store = new FakeStore()
  for (const key of ['a/1', 'b/1']) await store.put(key, 'x')
  expect((await runInHarness(['export', 'a/'], { store })).out).toBe('{"key":"a/1","value":"x"}\n')
})

test('import names the line that is wrong and writes nothing after it', async () => {
  const wrong: [string, string][] = [
    ['nonsense', 'line 2 is not JSON'],
    ['config/mode,blue', 'expected a record such as {"key":"config/mode","value":"blue"}'],
    ['{"key":"b","value":1}', 'line 2, key "b": "value" must be a string, not a number'],
    ['{"key":"b","value":null}', '"value" must be a string, not null'],
    ['{"key":["b"],"value":"1"}', 'line 2: "key" must be a string, not an array'],
    ['{"key":"b","value64":{}}', '"value64" must be a string, not an object'],
    ['[]', 'line 2 is not a JSON object'],
    ['{"key":"b"}', 'line 2, key "b" needs either "value" or "value64"'],
    ['{"key":"b","value":"2","ttl":5}', 'line 2, key "b": "ttl" has no meaning here'],
    ['{"key":"b","value":"2"', 'line 2 is not JSON'],
    ['{"key":"b","value":"2', 'line 2 is not JSON'],
    ['{"key":"b","key64":"Yg==","value":"x"}', 'line 2 needs either "key" or "key64"'],
    ['{"key64":"not base64!","value":"x"}', '"key64" is not base64'],
  ]
  for (const [line, message] of wrong) {
    const store = new FakeStore()
    const input = `{"key":"a","value":"1"}\n${line}\n{"key":"c","value":"3"}\n`
    const { code, out, err } = await runInHarness(['import', '-'], { store, input })
    expect({ code, out }).toEqual({ code: 2, out: '' })
    expect(err).toContain(message)
    expect((await store.range()).entries.map((entry) => entry.keyText())).toEqual(['a'])
  }
})

const wanted = { a: '1', 'b {"[,\\': '\n}]', ü: '日本' }
const records = Object.entries(wanted).map(([key, value]) => ({ key, value }))

test('import takes one object a line, objects over several lines, and an array', async () => {
  const lines = records.map((record) => JSON.stringify(record))
  const inputs = [
    lines.join('\n'),
    lines.join('\r\n\r\n'),
    lines.join(''),
    records.map((record) => JSON.stringify(record, undefined, 2)).join('\n'),
    JSON.stringify(records),
    JSON.stringify(records, undefined, '\t'),
    `[\n  ${lines.join(',\n  ')}\n]\n`,
    records.map((record) => JSON.stringify({ ...record, modRevision: 7, version: 1, lease: 0 })).join('\n'),
  ]
  for (const input of inputs) {
    const store = new FakeStore()
    const { code, err } = await runInHarness(['import'], { store, input })
    expect({ input, code, err }).toEqual({ input, code: 0, err: 'imported 3 records\n' })
    const { entries } = await store.range()
    expect(Object.fromEntries(entries.map((entry) => [entry.keyText(), entry.text()]))).toEqual(wanted)
  }
  expect((await runInHarness(['import'], { input: '[]' })).err).toBe('imported 0 records\n')
})

test('import counts the lines of an array too, and notices that it is cut off', async () => {
  const input = JSON.stringify([...records, { key: 'c' }], undefined, 2)
  expect((await runInHarness(['import'], { input })).err).toContain('line 14, key "c" needs either "value"')
  for (const cut of ['[', '[{"key":"a","value":"1"}', '[\n{"key":"a","value":"1"},\n{"key":'])
    expect((await runInHarness(['import'], { input: cut })).err, cut).toMatch(/line \d is not JSON/)
})

test('import of a file that does not exist says only that', async () => {
  const { code, err, connections } = await runInHarness(['import', 'test/cli/none.jsonl'])
  expect({ code, connections }).toEqual({ code: 2, connections: [] })
  expect(err).toBe('error: InvalidArgument: test/cli/none.jsonl does not exist\nhint: see "nitrostate import --help"\n')
  expect((await runInHarness(['import', 'test/cli'])).err).toContain('test/cli is a directory, not a file')
})

test('import names line and key of what the store refuses', async () => {
  const store = new FakeStore()
  store.put = (key) =>
    Promise.reject(new NitroError('ValueTooLarge', `the value has 2 bytes; the limit is 1 ${String(key.length)}`))
  const { code, err } = await runInHarness(['import'], { store, input: '\n\n{"key":"big","value":"xx"}' })
  expect(code).toBe(1)
  expect(err).toContain('error: ValueTooLarge: line 3, key "big": the value has 2 bytes')
})

test('import draws its progress, but not over what somebody types', async () => {
  const record = '{"key":"a","value":"1"}\n'
  expect((await runInHarness(['import'], { watched: true, input: record })).err).toContain('\u001b[K')
  const typed = await runInHarness(['import'], { watched: true, typed: [record] })
  expect(typed.err).toBe('Type the records, then press Ctrl-D.\nimported 1 record\n')
})
