import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeOperatorKey, readOperatorKey } from '../../src/identity/index.ts'

test("an operator's key may be saved as UTF-16, and a cut one is refused with that cause", async ({
  onTestFinished,
}) => {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-operator-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'operator.key')
  const { publicKey } = await makeOperatorKey(path)
  const text = readFileSync(path, 'utf8')
  writeFileSync(path, `\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  expect((await readOperatorKey(path)).publicKey).toBe(publicKey)
  writeFileSync(path, text.slice(0, -40))
  await expect(readOperatorKey(path)).rejects.toThrow('the end of the key is missing')
})
