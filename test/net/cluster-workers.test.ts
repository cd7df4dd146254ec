import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

/** The loader of the tests is faster than tsx, but needs a newer Node. */
const loader = new URL('../support/loader.js', import.meta.url).href

test('workers of node:cluster share an address only where any of them may answer', { timeout: 180_000 }, async () => {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const program = fileURLToPath(new URL('cluster-workers.ts', import.meta.url))
  const args = ['--import', loader, program, join(directory, 'app.sock')]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  expect(JSON.parse(stdout)).toEqual({
    outcomes: {
      node: 'AddressInUse',
      'node with a transport': 'AddressInUse',
      mesh: 'AddressInUse',
      app: 'shared',
      'app on any port': 'separate',
      'app on a range': 'separate',
      'app on a socket file': 'shared',
      subscriber: 'AddressInUse',
      'subscriber in a queue': 'shared',
    },
    socketMode: 0o600,
  })
})
