/** The scheduled, encrypted backups of the soak: they must go on through restarts, and the last one must restore. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { silentLogger } from '../../../base/index.ts'
import { ownerOf } from '../../../src/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Cluster, expect, until } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { Machine } from '../trust/machine.ts'
import { documentKey } from './documents.ts'

export class Backups {
  readonly folder: string
  private readonly directory: string
  private readonly keyFile: string
  private readonly operator: Machine

  constructor(directory: string) {
    this.directory = directory
    this.folder = join(directory, 'backups')
    this.keyFile = join(directory, 'backup.key')
    this.operator = new Machine(directory, 'operator')
    mkdirSync(this.folder)
  }

  /** Makes the key, and resolves with the arguments that schedule the backups. */
  async serverArgs(everyMs: number): Promise<string[]> {
    return [
      ...['--backup-dir', this.folder, '--backup-schedule', `${Math.round(everyMs / 1000)}s`, '--backup-keep', '3'],
      ...['--backup-encrypt-to', await this.operator.ok(['snapshot', 'key', this.keyFile])],
    ]
  }

  /** Waits for a new backup if the last one is older than `ageMs`. */
  async expectRecent(cluster: Cluster, ageMs: number): Promise<void> {
    await backupAfter(cluster, Date.now() - ageMs)
  }

  /** Stops the cluster, which must be idle, after its next backup, and compares it with a restored one. */
  async restore(cluster: Cluster): Promise<string> {
    const expected = await contentsOf(cluster)
    const { file } = await backupAfter(cluster, Date.now())
    await cluster.close()
    const restored: Cluster = await Cluster.make({
      directory: join(this.directory, 'restored'),
      founders: ['n1'],
      args: ['--tls', 'on', '--programs', join(this.directory, 'counter.mjs')],
      entering: async () => ({ owner: await ownerOf(restored.at('n1').dataDir) }),
    })
    try {
      const { dataDir, address } = restored.at('n1')
      const member = ['--name', 'n1', '--data-dir', dataDir, '--listen', address, '--peers', restored.peers]
      await this.operator.ok(['snapshot', 'restore', join(this.folder, file), '--key-file', this.keyFile, ...member])
      await restored.startWhole(['n1'])
      const found = await contentsOf(restored)
      const differing = Object.keys(expected).filter((part) => !isDeepStrictEqual(found[part], expected[part]))
      expect(differing.length === 0, `the restored cluster differs in: ${differing.join(', ')}`)
      return `${found.keys.size} keys, ${found.events.length} events`
    } finally {
      await restored.close()
    }
  }
}

function backupAfter(cluster: Cluster, timeMs: number) {
  const newer = async () => {
    const last = (await cluster.status('n1'))?.backup?.last
    return last !== undefined && last.timeMs > timeMs && last
  }
  return until('a new backup is made', newer, { timeoutMs: 2 * hangTimeoutMs })
}

async function contentsOf(cluster: Cluster) {
  const client = await cluster.only('n1')
  await using app = createApp({ cluster: client, logger: silentLogger })
  await using note = await client.store.doc(documentKey)
  const events: unknown[] = []
  for await (const { sequence, value } of app.stream('orders').read({ from: 'earliest' }))
    events.push({ sequence, value })
  return { keys: await cluster.contents('n1', 'linearizable'), document: note.value(), events }
}
