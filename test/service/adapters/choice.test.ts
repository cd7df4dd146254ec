import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { chooseAdapter } from '../../../src/platform/service/adapters/choice.ts'
import { importPackage } from '../../../src/platform/service/adapters/packages.ts'
import { createApp, fixed } from '../../../src/platform/service/index.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-adapters-'))
afterAll(() => rmSync(directory, { recursive: true }))

function moduleWith(name: string, code: string): string {
  writeFileSync(join(directory, name), code)
  return join(directory, name)
}

const appWith = (environment, options = {}) =>
  createApp({ ...options, ports: { host: { environment, logger: silentLogger, readFile() {}, onEnd() {} } } })

describe('choosing', () => {
  const load = vi.fn(async () => (address) => ({ open: () => address.shown }))
  const kind = {
    option: 'streams',
    method: 'open',
    objects: 'an adapter',
    schemes: { nats: { parameters: ['token'], load } },
  }
  const variable = { NITROSTATE_APP_STREAMS: ' nats://variable\n' }

  test('the option comes before the variable, and a blank variable chooses nothing', () => {
    const given = { open() {} }
    expect(chooseAdapter(kind, given, variable)).toEqual({ given })
    expect(chooseAdapter(kind, 'nats://option', variable).address.shown).toBe('nats://option')
    expect(chooseAdapter(kind, undefined, variable).address.shown).toBe('nats://variable')
    expect(chooseAdapter(kind, undefined, { NITROSTATE_APP_STREAMS: ' ' })).toBeUndefined()
  })

  test('an adapter is loaded only when it is made', async () => {
    const choice = chooseAdapter(kind, 'nats://a', {})
    expect(load).not.toHaveBeenCalled()
    expect((await choice.make({})).open()).toBe('nats://a')
  })

  test.each([
    ['nat://a', 'the scheme "nat" is unknown (did you mean nats?); known are nats. Another adapter is named by'],
    ['127.0.0.1:4222', 'it must begin with a scheme, as in nats://host:port'],
    ['"nats://a"', 'it begins with a quotation mark'],
    ['constructor://a', 'the scheme "constructor" is unknown'],
    ['nats://a?tokn=sesame', 'the parameter "tokn" is unknown (did you mean token?); known are token'],
    ['x://a?adapter=data:text/javascript,1', 'adapter must be the name of a package'],
    [{ connect() {} }, 'streams is an object; it must be an address, or an adapter'],
  ])('%j is refused at once', (given, why) => {
    expect(() => chooseAdapter(kind, given, {})).toThrow(why)
  })
})

describe("somebody else's adapter", () => {
  const registry = moduleWith(
    'registry.mjs',
    `export const calls = []
    export function discovery({ scheme, parameters }) {
      calls.push(\`make \${scheme} \${[...parameters]}\`)
      if (calls.length === 1) throw new Error('not yet')
      const services = async () => [{ name: 'theirs', instances: 1, versions: [] }]
      return { open: () => ({ services, close: async () => calls.push('source closes') }), close: () => calls.push('closes') }
    }`,
  )

  test('is named in a variable, made again after a failure, and closed after its source', async () => {
    const app = appWith({ NITROSTATE_APP_DISCOVERY: `zk://a?adapter=${registry}&root=apps` })
    await expect(app.services()).rejects.toThrow('not yet')
    expect(await app.services()).toMatchObject([{ name: 'theirs' }])
    await app.close()
    const { calls } = await importPackage(registry, 'the test')
    expect(calls).toEqual(['make zk root,apps', 'make zk root,apps', 'source closes', 'closes'])
  })

  test.each([
    ['common', './index.cjs', 'module.exports = "found"'],
    ['only-import', { import: './index.mjs' }, 'export default "found"'],
    ['awaits', './index.mjs', 'export default await "found"'],
  ])('is imported from the working directory if nitrostate is linked: %s', (name, exports, code) => {
    mkdirSync(join(directory, 'node_modules', name), { recursive: true })
    moduleWith(`node_modules/${name}/package.json`, JSON.stringify({ name, exports }))
    for (const file of ['index.cjs', 'index.mjs']) moduleWith(`node_modules/${name}/${file}`, code)
    // In a process of its own, because Vitest has its own loader.
    const packages = new URL('../../../src/platform/service/adapters/packages.ts', import.meta.url)
    const program = `import { importPackage } from '${packages.href}'
      process.chdir(process.argv[1])
      console.log((await importPackage('${name}', 'the test')).default)`
    const args = ['--import=tsx', '--input-type=module', '--eval', program, directory]
    expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe('found\n')
  })

  test('is not closed if the app was given the object', async () => {
    const close = vi.fn()
    const app = appWith({}, { discovery: { ...fixed({}), close } })
    await app.services()
    await app.close()
    expect(close).not.toHaveBeenCalled()
  })

  test.each([
    ['no-such-adapter', `needs the package "no-such-adapter": run "npm install no-such-adapter"`],
    ['@no-such/adapters/records', `run "npm install @no-such/adapters" in`],
    [
      'adapters/kafka.js',
      /"adapters\/kafka.js", which is no installed package; for a file, write .\/adapters\/kafka.js$/,
    ],
    ['./absent.mjs', `needs the file "${join(process.cwd(), 'absent.mjs')}", which does not exist`],
    [moduleWith('lacking.mjs', 'import "no-such-client"'), /failed to load.*no-such-client/],
    [registry, 'must export a function records(address, context)'],
    [moduleWith('empty.cjs', 'module.exports = { ["rec" + "ords"]: () => ({}) }'), 'without the method table'],
  ])('%s stops the start, and the error says what is wrong', async (name, why) => {
    await expect(appWith({ NITROSTATE_APP_RECORDS: `x://ada:sesame@a?adapter=${name}` }).start()).rejects.toThrow(why)
  })
})
