/** A cluster under virtual time whose members are replaced one by one. A member with `flagsUpTo` stands for the old release. */
import { onTestFinished } from 'vitest'
import { replaceFile } from '../../../base/index.ts'
import { knownFlags } from '../../../execution/format/flags.ts'
import { encodeSaved } from '../../../src/replica/upgrade/progress.ts'
import { World } from '../world.ts'

export const threeDaysMs = 3 * 86_400_000
export const old = { flagsUpTo: 26 }
export const updated = { flagsUpTo: undefined }
export const isOn = (node) => node.status().active.includes('flag 27')

export class Deployment {
  world = new World(50)
  nodes = []

  static async of(consensus, options = old, size = consensus === 'bft' ? 4 : 3, ports = {}) {
    const made = new Deployment()
    made.world.code = { ...made.world.code, ...ports }
    made.world.usual = { consensus, ...options }
    made.nodes = await made.world.form(...['a', 'b', 'c', 'd'].slice(0, size))
    onTestFinished(() => Promise.all(made.nodes.map((node) => node.close())).then(() => made.world.stop()))
    await made.world.pass(2_000)
    return made
  }

  /** A member that has to tell the leader what it needs. On BFT any member will do. */
  get follower() {
    return this.nodes.find((node) => node.status().role !== 'leader') ?? this.nodes[0]
  }

  get flags() {
    return [...new Set(this.nodes.map((node) => (isOn(node) ? 'on' : 'off')))].join()
  }

  /** How long each member says that the cluster has run since its update, in seconds. */
  get seconds() {
    const wallMs = this.world.time.wallMs()
    return this.nodes.map((node) => (threeDaysMs - (node.status().rollbackUntilMs - wallMs)) / 1000)
  }

  async restart(at, options = updated, whileDown = async (_disk) => {}) {
    const { name } = this.nodes[at].status()
    await this.nodes[at].close()
    await whileDown(this.world.disk(name))
    this.nodes[at] = await this.world.open(name, options)
    await this.nodes[at].ready()
    await this.world.pass(2_000)
  }

  async deploy(options = updated, whileDown?) {
    for (const at of this.nodes.keys()) await this.restart(at, options, whileDown)
  }

  /** Leaves the file of a member that has so little time left. */
  leaving(leftMs, ageMs = 0) {
    const saved = {
      flag: knownFlags.at(-1).number,
      ranMs: threeDaysMs - leftMs,
      savedAtMs: this.world.time.wallMs() - ageMs,
    }
    return (disk) => replaceFile(disk, 'data', 'upgrade', encodeSaved(saved))
  }
}
