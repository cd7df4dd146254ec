import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { callerOf, engine } from './call-module.ts'
import { Child, compilers } from './children.ts'
import { deep, slow } from './hostile.ts'

const child = new Child('guards-child.ts')

afterAll(() => child.close())

test.each(Object.entries(slow))('%s: the call ends with OutOfFuel', (_, make) => {
  expect(callerOf(moduleMaker(engine)(make()))('run', { short: 'a', long: 'a'.repeat(10_000) })).toBe('OutOfFuel')
})

test.each([
  ['Liftoff', compilers.Liftoff],
  ['TurboFan', [...compilers.TurboFan, '--no-wasm-inlining']],
  ['TurboFan after Liftoff, which inlines', ['--wasm-tiering-budget=100000']],
])('with %s, no recursion takes more than 10 bytes of the stack for a unit of weight', (_, flags) => {
  const files = Object.values(deep).map((make, at) => {
    const file = join(child.directory, `${at}.wasm`)
    writeFileSync(file, make())
    return file
  })
  const lines = child.run(process.execPath, flags, ['deep', ...files])
  for (const [at, name] of Object.keys(deep).entries()) {
    const { code, 'bytes a unit': bytes } = JSON.parse(lines[at] ?? '') as { code: string; 'bytes a unit': number }
    expect([name, code]).toEqual([name, 'TooDeep'])
    expect(bytes, name).toBeLessThan(10)
  }
})
