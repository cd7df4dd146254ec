/** A server process of `nitrostate dev`, with a script in the place of the server. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startChild } from '../../src/cli/dev/child.ts'

test("what a program prints is shown, also at a level at which the server's own lines are hidden", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-dev-child-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const mainPath = join(directory, 'server.mjs')
  const printed = '{"level":"info","msg":"sold"}'
  writeFileSync(mainPath, `console.error('{"level":"info","msg":"ready"}'); console.log('${printed}')`)
  const shown: string[] = []
  const onProblem = (line: string): void => void shown.push(line)

  await startChild({
    name: 'n1',
    mainPath,
    args: [],
    restartArgs: [],
    environment: {},
    logPath: devNull,
    colors: false,
    onProblem,
  }).ended

  expect(shown).toEqual([printed])
})
