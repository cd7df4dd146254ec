/** A single node on one machine, and the workers that take its place. */
import { restoreSnapshot } from '../../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { Replicas } from './world.ts'

export const alone = { discover: undefined, joinSecret: undefined, voters: undefined, listen: undefined }

export class Machine extends Replicas {
  readonly ports: readonly number[]
  /** The options that the single node and the workers have in common. */
  shared: object = {}

  constructor(count = 3) {
    const ports = [7411, 7412, 7413].slice(0, count)
    super({ discover: ports.map((port) => `localhost:${port}`), voters: count, listen: undefined })
    this.ports = ports
  }

  get files() {
    return this.disk('machine')
  }

  process(name: string, { ports = {}, ...options } = {}) {
    const transport = this.network.transport('localhost')
    return this.start(name, { ...this.shared, ...options, ports: { transport, ...ports } }, 'machine')
  }

  /** Runs the single node, and writes a value. Returns its cluster id. */
  async single(value = 'old', options = {}) {
    const node = await this.process('single', { ...alone, ...options })
    await node.ready()
    await node.store.put('key', value)
    return node.status().clusterId
  }

  async startWorkers(options = {}) {
    await Promise.all(this.ports.map((port) => this.process(`w${port}`, options)))
  }

  get workers() {
    return [...this.nodes.keys()].filter((name) => name !== 'single')
  }

  /** The value that all workers serve, once they are ready. */
  async served() {
    await this.ready(...this.workers)
    const values = await Promise.all(this.workers.map(async (name) => (await this.at(name).store.get('key'))?.text()))
    if (new Set(values).size !== 1) throw new Error(`the workers differ: ${JSON.stringify(values)}`)
    return values[0]
  }

  /** The error with which the first worker stops. */
  async refusal() {
    const reason = await Promise.race(this.workers.map((name) => this.at(name).stopped))
    return `${reason?.code}: ${reason?.message}`
  }

  get warning() {
    return this.lines.find((line) => line.includes('do not take over')) ?? ''
  }

  /** Does what the warning says, with the paths that it names. `others` are the directories of further members. */
  async followAdvice(...others: string[]) {
    const { files, warning } = this
    const folders = /move their folders \((.*?)\) elsewhere/.exec(warning)[1].split(', ')
    const [, from, to] = /move the files of that node from (\S+) into a new folder ([\w/]+)/.exec(warning)
    await this.kill(...this.nodes.keys())
    for (const folder of folders) await files.remove(folder)
    const names = await files.list(from)
    await files.makeDirectory(to)
    for (const name of names) await files.rename(`${from}/${name}`, `${to}/${name}`)
    for (const [at, directory] of others.entries()) await files.rename(directory, folders[at + 1])
    await this.startWorkers()
  }
}

export async function afterSingle(count = 3, options = {}) {
  const world = new Machine(count)
  await world.single('old', options)
  await world.kill('single')
  return world
}

export async function restored(options: object) {
  const world = new Machine()
  await world.single('old', { dataDir: 'original' })
  await world.files.makeDirectory('backups')
  await saveSnapshotFile(world.files, 'backups/one', world.at('single').admin.snapshot(), nodeCrypto)
  await world.kill('single')
  await restoreSnapshot({ file: 'backups/one', dataDir: 'data', files: world.files, ...options })
  await (await world.process('single', { ...alone, name: 'restored' })).ready()
  await world.kill('single')
  return world
}
