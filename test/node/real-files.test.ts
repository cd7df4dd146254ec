/** Damages the two rows of a member's files that exist only on a real disk. `../sim/member-files.test.ts` has the others. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { defineProgram } from '../../execution/index.ts'
import { openNode } from '../../src/node/index.ts'
import { writeSavedCalls } from '../../src/node/containment/leftovers/saved-calls-file.ts'

test.each(['lock/CURRENT', 'saved-calls'])('a flipped bit in %s does not stop a start', async (name) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'nitrostate-files-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const programs = [defineProgram({ name: 'p', version: 1, methods: { answer: () => 42 } })]
  const call = async () => {
    const node = await openNode({ dataDir, programs })
    try {
      return await node.programs.p.answer()
    } finally {
      await node.close()
    }
  }
  await call()
  writeSavedCalls(dataDir, [{ id: 'a call', index: 100, limitMs: 1, outcome: undefined }])
  const bytes = readFileSync(join(dataDir, name))
  bytes[5] ^= 1
  writeFileSync(join(dataDir, name), bytes)
  expect(await call()).toBe(42)
})
