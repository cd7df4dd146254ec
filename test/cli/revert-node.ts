/** A real node under virtual time, on which the tests of `snapshot revert` run command lines and come between their requests. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { latin1 } from '../../base/index.ts'
import { openNode } from '../../src/node/index.ts'
import type { NodeOptions } from '../../src/node/index.ts'
import { nodeFiles, saveBackup } from '../../src/disk/index.ts'
import { simulatedSecrets } from '../../src/testing/ports/secrets.ts'
import { World } from '../node/world.ts'
import { type HarnessOptions, runInHarness } from './harness.ts'

/** Virtual time runs on while the command uses the real disk, so only a revocation ends such a lease. */
export const longTtlMs = 9e12

export interface Hooks extends HarnessOptions {
  /** Runs before each transaction that writes, with its number from 1. */
  readonly beforeWrite?: (count: number) => unknown
  /** Runs before each read of a page, with its number from 1. */
  readonly beforePage?: (count: number) => unknown
}

export async function openRevertNode(options: NodeOptions = {}) {
  const world = new World()
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-revert-test-'))
  const ports = { clock: world.time, scheduler: world.time, secrets: simulatedSecrets }
  const node = await openNode({ sizes: { logSegmentBytes: 1 << 20 }, ports, ...options })
  onTestFinished(async () => {
    await node.close()
    world.stop()
    rmSync(directory, { recursive: true })
  })
  await node.ready()
  const { store } = node
  const run = (line: string | readonly string[], hooks: Hooks = {}) =>
    runInHarness(typeof line === 'string' ? line.split(' ') : line, {
      node: { ...node, store: withHooks(store, hooks), leases: node.leases, admin: node.admin, session: node.session },
      admin: node.admin,
      environment: { XDG_CACHE_HOME: directory },
      ...hooks,
    })
  return {
    node,
    store,
    directory,
    run,
    /** Runs `snapshot revert` and parses its result. */
    async revert(line: string, hooks?: Hooks) {
      const outcome = await run(`snapshot revert -o json ${line}`, hooks)
      return { ...outcome, result: outcome.out === '' ? undefined : JSON.parse(outcome.out) }
    },
    revision: async () => (await store.range({ countOnly: true })).revision,
    /** All keys with their values, as latin1. */
    async contents() {
      const found = {}
      for await (const { key, value } of store.entries()) found[latin1(key)] = latin1(value)
      return found
    },
    /** Writes keys in one turn, and returns the last revision. */
    async fill(values: Readonly<Record<string, string>>) {
      const written = await Promise.all(Object.entries(values).map(([key, value]) => store.put(key, value)))
      return Math.max(...written.map(({ revision }) => revision))
    },
    async backup(encryptTo?: readonly string[]) {
      const file = join(directory, 'backup.snap')
      await saveBackup(nodeFiles, file, node.admin.snapshot(), { encryptTo })
      return file
    },
    workDirectories: () => readdirSync(directory).filter((name) => name.startsWith('nitrostate-revert-')),
  }
}

function withHooks(store, { beforeWrite, beforePage }: Hooks) {
  let [writes, pages] = [0, 0]
  const range = async (query) => {
    if (query.countOnly !== true) await beforePage?.(++pages)
    return store.range(query)
  }
  const txn = () => ({
    else: (...ops) => store.txn().else(...ops),
    then: (...ops) => ({
      async commit(options) {
        await beforeWrite?.(++writes)
        return store
          .txn()
          .then(...ops)
          .commit(options)
      },
    }),
  })
  return new Proxy(store, { get: (_, name) => ({ range, txn })[name] ?? store[name].bind(store) })
}
