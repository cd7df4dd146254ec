/** Reading the server's configuration file and other JSON input. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseJson, readConfigFile, resolveServerOptions } from '../../src/server/index.ts'

async function fileWith(text: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-config-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await writeFile(join(directory, 'server.json'), text)
  return join(directory, 'server.json')
}

test.each(['\n', '\r\n', '\r'])('comments, trailing commas and $schema are taken with the line end %j', async (end) => {
  const lines = ['// The first node.', '{ "$schema": "https://example.com/s.json",', '/* SSD */ "dataDir": "a//b", }']
  const file = await readConfigFile(await fileWith(lines.join(end)))
  expect(resolveServerOptions({ file }).dataDir).toBe('a//b')
})

test('an integer that would lose digits is refused with its file and path', () => {
  expect(() => parseJson('{"env":{"ID":9007199254740993}}', 'nitrostate.json')).toThrow(
    'nitrostate.json: an integer beyond 2^53 would lose digits (at env.ID)',
  )
})
