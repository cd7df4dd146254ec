/** Runs the recoveries that a node advises when it refuses to start beside data, on real directories. */
import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger as logger } from '../../../base/index.ts'
import { openNode } from '../../../src/index.ts'
import { runInHarness } from '../../cli/harness.ts'
import { freePorts } from '../../e2e/harness/ports.ts'

const failureOf = async (node) => Promise.reject(await node.stopped)

test('a service goes back from three workers to one process, and a lone member of them becomes three again', async () => {
  const home = mkdtempSync(join(tmpdir(), 'nitrostate-advice-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const at = (name: string) => join(home, name)
  const ports = await freePorts(3)
  const workers = { discover: ports.map((port) => `127.0.0.1:${port}`), joinSecret: 'x'.repeat(32) }

  /** Runs nodes until they have counted this visit, and returns the count. */
  async function visit(name: string, count = 1) {
    const options = { dataDir: at(name), logger, sizes: { logSegmentBytes: 1 << 16 }, ...(count > 1 && workers) }
    const nodes = await Promise.all(Array.from({ length: count }, () => openNode(options)))
    try {
      await Promise.race([Promise.all(nodes.map((node) => node.ready())), ...nodes.map(failureOf)])
      const { value } = await nodes[0].store.add('visits', 1)
      await Promise.all(nodes.map(({ store }) => store.get('visits')))
      return value
    } finally {
      await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    }
  }
  async function recoverAsAdvised(name: string, advice: string) {
    const words = /"nitrostate (member recover .*?)"/.exec(advice)[1].split(' ')
    expect(await runInHarness(words.map((word) => (word === 'NEW' ? at(name) : word)))).toMatchObject({ code: 0 })
  }

  expect([await visit('data'), await visit('data', 3)]).toEqual([1, 2])
  await recoverAsAdvised('single', await visit('data').catch(String))
  expect(await visit('single')).toBe(3)

  renameSync(at(`data/${ports[1]}`), at('member'))
  const advice = await visit('member', 3).catch(String)
  await recoverAsAdvised('recovered', advice)
  for (const port of ports) rmSync(at(`member/${port}`), { recursive: true })
  renameSync(at('recovered'), /move NEW to ([^\s);]+)/.exec(advice)[1])
  expect(await visit('member', 3)).toBe(3)
  expect(readdirSync(at('member'))).toContain('log')
}, 60_000)
