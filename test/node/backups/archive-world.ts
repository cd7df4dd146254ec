/** Nodes under virtual time that ship a continuous backup to one archive. */
import { replaceFile } from '../../../base/index.ts'
import { backupPlanOf } from '../../../src/node/backups/options.ts'
import { listArchive, mergeArchive, restoreSnapshot } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { World } from '../world.ts'

const usual = { dir: 'backups', continuousMs: 1_000 }
// Virtual time would not wait for these imports.
await backupPlanOf(usual, 0)
await mergeArchive({ files: new MemoryFiles(), folder: 'none', out: 'none' }).catch(() => undefined)

export class ArchiveWorld extends World {
  readonly files = new MemoryFiles()
  shippedBytes = 0
  beforeShipping = async (_path: string, _member: string): Promise<unknown> => undefined
  private readonly nodes: Node[] = []

  /** Resolves when the node is ready, and its cluster has shipped a point. */
  async start(name: string, backup = {}, options = {}): Promise<Node> {
    await this.files.makeDirectory('archive')
    const ship = async (path: string) => {
      await this.beforeShipping(path, name)
      const bytes = await this.disk(name).readFile(path)
      this.shippedBytes += bytes.length
      await replaceFile(this.files, 'archive', path.split('/')[1], bytes)
    }
    const node = await this.open(name, { consensus: 'raft', backup: { ...usual, ship, ...backup }, ...options })
    this.nodes.push(node)
    await node.ready()
    await this.until(() => node.status().backup?.shipped !== undefined)
    return node
  }

  three(): Promise<Node[]> {
    const peers = { a: 'a:1', b: 'b:1', c: 'c:1' }
    return Promise.all(
      Object.keys(peers).map((name) =>
        this.start(name, {}, { peers, sizes: { logRetainEntries: 2, logSegmentBytes: 16 << 10 } }),
      ),
    )
  }

  list() {
    return listArchive({ files: this.files, folder: 'archive' })
  }

  merge(target = {}) {
    return mergeArchive({ files: this.files, folder: 'archive', out: 'archive/merged', clock: this.time, ...target })
  }

  /** Starts a new cluster from the last merge. */
  async restore(name: string): Promise<Node> {
    const files = this.disk(name)
    await files.makeDirectory('in')
    await replaceFile(files, 'in', 'merged', await this.files.readFile('archive/merged'))
    await restoreSnapshot({ files, file: 'in/merged', dataDir: 'data', name, listen: `${name}:1` })
    return this.start(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close({ transfer: false })))
    this.stop()
  }
}
