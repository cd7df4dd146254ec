/** Replicas that ship a continuous backup to a bucket, and restore it. */
import { Bucket, continuousMs } from '../../sim/replicas/archive.ts'
import { Replicas } from './world.ts'

export class Shipping extends Replicas {
  bucket = new Bucket()
  backup = {}
  list = async () => [...this.bucket.stored.keys()]

  override start(host: string, options = {}) {
    const backup = { ...this.bucket.optionsFor(this.disk(host), this.time), ...this.backup }
    return super.start(host, { backup, ...options })
  }

  async write(value: string, host = 'a') {
    const { revision } = await this.at(host).store.put('key', value)
    const nowMs = this.clock.wallMs()
    await this.until(() => this.at(host).status().backup?.shipped?.timeMs > nowMs + continuousMs)
    return revision
  }

  async read(host = 'a') {
    await this.ready(host)
    return (await this.at(host).store.get('key'))?.text()
  }

  /** Restarts the only replica, which begins a chain, writes, and stops it. Returns the files of the chain in the order of shipping. */
  async again(how: 'kill' | 'wipe', value: string) {
    await this.takeDown(how)
    const { size } = this.bucket.stored
    await this.run('a')
    await this.write(value)
    await this.kill('a')
    return (await this.list()).slice(size).filter((name) => !name.startsWith('founding-'))
  }

  async takeDown(how: 'kill' | 'wipe') {
    if (this.nodes.has('a')) await this.kill('a')
    if (how === 'wipe') this.disks.delete('a')
  }

  async restored() {
    await this.takeDown('wipe')
    await this.start('a')
    return this.read()
  }

  /** The host that logs this text next. */
  async logs(text: string) {
    const from = this.lines.length
    const find = () => this.lines.slice(from).find((line) => line.includes(text))
    await this.until(() => find() !== undefined)
    return find().split(' ')[0]
  }
}

export const all = ['a', 'b', 'c']

export async function used(hosts = all) {
  const world = new Shipping({ discover: hosts.map((host) => `${host}:1`), voters: hosts.length })
  await world.run(...hosts)
  await world.write('first')
  return world
}
