import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { freePorts } from '../../e2e/harness/ports.ts'
import { operator } from '../../support/operator.ts'

test.each([
  ['a node in a thread writes while the pool is blocked', 'pool', 0, { thread: true }],
  ['Raft commits and elects while the pool is blocked', 'pool', 3, {}],
  ['BFT commits while the pool is blocked', 'pool', 4, { consensus: 'bft', operator }],
  ['a node outlasts a shortage of descriptors', 'descriptors', 0, {}],
])('%s', async (_name, shortage, members, options) => {
  const directory = mkdtempSync(join(tmpdir(), 'load-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const addresses = (await freePorts(members)).map((port, at) => [`n${at}`, `127.0.0.1:${port}`])
  const given = JSON.stringify({ ...options, peers: members > 0 ? Object.fromEntries(addresses) : undefined })
  const node = [process.execPath, '--import', 'tsx', join(import.meta.dirname, 'application.mjs')]
  // With a cold cache, tsx holds a descriptor for each source file at the start.
  const words = ['-c', 'ulimit -n 4096; exec "$@"', 'sh', ...node, directory, shortage, given]
  const { stdout, stderr } = await promisify(execFile)('sh', words, { timeout: 110_000, killSignal: 'SIGKILL' })
  expect(stdout).toBe('all written\n')
  expect(stderr).not.toMatch(/File descriptor/)
})
