import { mkdtempSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { file } from '../../../src/platform/service/config/file.ts'
import { systemHost } from '../../../src/platform/service/host.ts'
import { ConfigFixture } from './fixture.ts'

/** Encodes a text as Windows does: UTF-16 with a byte order mark. */
const utf16 = (text: string, isBigEndian = false): Uint8Array => {
  const bytes = Buffer.from(`\ufeff${text}`, 'utf16le')
  return isBigEndian ? bytes.swap16() : bytes
}
const sources = [file('shop.json')]

describe('a file', () => {
  test.each<[string, string | Uint8Array]>([
    ['a byte order mark and line ends of Windows', '\ufeff{\r\n  "name": "Käse"\r\n}\r\n'],
    ['UTF-16', utf16('{ "name": "Käse" }')],
    ['UTF-16 the other way round', utf16('{ "name": "Käse" }', true)],
    ['a $schema for editors', '{ "$schema": "./shop.schema.json", "name": "Käse" }'],
  ])('may have %s', async (_what, text) => {
    const fixture = new ConfigFixture()
    fixture.write('shop.json', text)
    expect((await fixture.follow({ sources })).value).toEqual({ name: 'Käse' })
  })

  test('is seen within a second when it changes; while it is broken or gone, its last values stay', async () => {
    const fixture = new ConfigFixture()
    fixture.write('shop.json', '{ "n": 1 }')
    const config = await fixture.follow({ sources })
    const after = async (text: string | undefined): Promise<unknown> => {
      if (text === undefined) fixture.files.delete('shop.json')
      else fixture.write('shop.json', text)
      await fixture.time.pass(999)
      return config.value
    }
    expect(await after('{ "n": 2 }')).toEqual({ n: 2 })
    expect(await after('{ "n": 3')).toEqual({ n: 2 })
    expect(await after('')).toEqual({ n: 2 })
    expect(await after(undefined)).toEqual({ n: 2 })
    expect(await after('[3]')).toEqual({ n: 2 })
    expect(await after('{ "n": 4 }')).toEqual({ n: 4 })
    const told = 'a file of the configuration is not read; its last values stay'
    expect(fixture.log).toEqual([
      `${told}: invalid JSON at line 1, column 9: it ends too early`,
      `${told}: the file is empty; write {} for no values`,
      `${told}: the file is gone`,
      `${told}: it must be an object such as { "port": 8080 }`,
    ])
    await config.close()
    await expect(fixture.time.pass(2_000)).resolves.toBeUndefined()
  })

  test('keeps the digits of a large integer', async () => {
    const fixture = new ConfigFixture()
    fixture.write('shop.json', '{ "channel": 1234567890123456789 }')
    expect((await fixture.follow({ sources })).value).toEqual({ channel: 1234567890123456789n })
  })

  test('that is missing is refused', async () => {
    await expect(new ConfigFixture().follow({ sources })).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: expect.stringMatching(/^shop\.json .*no such file.*optional: true/),
    })
  })

  test('that is optional may come later than the app', async () => {
    const fixture = new ConfigFixture()
    const config = await fixture.follow({ sources: [file('shop.json', { optional: true })] })
    expect(config.value).toEqual({})
    expect(fixture.log).toEqual([])
    fixture.write('shop.json', '{ "n": 1 }')
    await fixture.time.pass(999)
    expect(config.value).toEqual({ n: 1 })
  })

  test('that is half written when the app starts has a moment; if it stays so, the app is told', async () => {
    const fixture = new ConfigFixture()
    fixture.write('shop.json', '{ "n": ')
    fixture.time.after(500, () => fixture.write('shop.json', '{ "n": 1 }'))
    expect((await fixture.follow({ sources })).value).toEqual({ n: 1 })
    fixture.write('shop.json', Uint8Array.of(0x22, 0xff, 0x22))
    await expect(fixture.follow({ sources })).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: 'shop.json is no configuration: the file: line 1 is not valid text; save it as UTF-8',
    })
  })
})

describe('the file system', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-config-'))
  const path = join(directory, 'shop.json')
  const textOf = async (bytesMax = 10): Promise<string | undefined> => {
    const bytes = await systemHost.readFile(path, bytesMax)
    return bytes && Buffer.from(bytes).toString()
  }

  afterEach(() => rmSync(directory, { recursive: true }))

  test('gives files as they are, also when another one takes the name', async () => {
    expect(await textOf()).toBeUndefined()
    writeFileSync(path, 'one')
    expect(await textOf()).toBe('one')
    writeFileSync(`${path}.new`, 'two')
    renameSync(`${path}.new`, path)
    expect(await textOf()).toBe('two')
    await expect(textOf(2)).rejects.toThrow('it has more than 2 bytes')
    rmSync(path)
    mkdirSync(path)
    await expect(textOf()).rejects.toThrow('it is no file')
  })
})
