/**
 * The files that `nitrostate new` writes and the arguments that it rejects. `npm run e2e -- run templates` type-checks
 * each project and runs its test.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { root } from '../sources.ts'
import { runInHarness } from './harness.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-new-'))
afterAll(() => rmSync(directory, { recursive: true }))

const read = (...path: string[]): Record<string, Record<string, string>> =>
  JSON.parse(readFileSync(join(...path), 'utf8'))

test.each([
  ['app', 'app'],
  ['http', 'port'],
  ['worker', 'worker'],
])('the template %s is of the kind %s, and starts with a file that is there', async (template, kind) => {
  const folder = join(directory, `my-${template}`)
  const { code, out, err } = await runInHarness(['new', folder, '--template', template])
  expect({ code, out }).toEqual({ code: 0, out: '' })
  expect(err).toContain(`nitrostate run ${folder}\n`)
  expect(read(folder, 'nitrostate.json')).toMatchObject({ kind, autoRollback: true })
  const { name, main, dependencies = {} } = read(folder, 'package.json')
  expect([name, existsSync(join(folder, String(main)))]).toEqual([`my-${template}`, true])
  // The versions that the templates are tested with.
  expect(read(root, 'package.json')['devDependencies']).toMatchObject(dependencies)
})

test('the code finds this package by a link, which can be made again', async () => {
  const folder = join(directory, 'linked')
  const link = join(folder, 'src/node_modules/nitrostate')
  await runInHarness(['new', folder])
  expect(realpathSync(link)).toBe(realpathSync(root))
  rmSync(link)
  symlinkSync(join(directory, 'gone'), link)
  expect((await runInHarness(['new', folder, '--link'])).code).toBe(0)
  expect(realpathSync(link)).toBe(realpathSync(root))
})

test('a folder within a project that has the package gets no link', async () => {
  mkdirSync(join(directory, 'project/node_modules'), { recursive: true })
  symlinkSync(root, join(directory, 'project/node_modules/nitrostate'))
  expect((await runInHarness(['new', join(directory, 'project/inner')])).code).toBe(0)
  expect(existsSync(join(directory, 'project/inner/src/node_modules'))).toBe(false)
})

test.each(['put', 'service', 'help', 'ping', 'readyz', 'Hello', '1st', "it's"])(
  '%s is refused as a name',
  async (name) => {
    const { code, err } = await runInHarness(['new', join(directory, name)])
    expect({ code, err }).toEqual({ code: 2, err: expect.stringMatching(/is a reserved word|is no name of a service/) })
    expect(existsSync(join(directory, name))).toBe(false)
  },
)

test('a folder that is not empty stays as it is', async () => {
  const folder = join(directory, 'full')
  mkdirSync(folder)
  writeFileSync(join(folder, 'notes.txt'), '')
  expect(await runInHarness(['new', folder])).toMatchObject({ code: 2, err: expect.stringContaining('is not empty') })
  expect(readdirSync(folder)).toEqual(['notes.txt'])
})
