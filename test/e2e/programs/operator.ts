/** Does for a cluster what a supervisor and the manual's procedures do, until its members serve with equal states. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, nitrostate, sleep } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { environmentOf } from './mistakes.ts'

export const members = ['n1', 'n2', 'n3']

export class Operator {
  /** The methods that alarms and refused starts have named, as `program.method`. */
  readonly blamed = new Set<string>()
  private readonly cluster: Cluster
  private readonly directory: string

  constructor(cluster: Cluster, directory: string) {
    this.cluster = cluster
    this.directory = directory
  }

  start(name: string): void {
    this.cluster.start(name, { environment: environmentOf(name, this.directory) })
  }

  /** Fails for a difference without an alarm, for a crash, and for a member that stops twice for one reason. */
  async restoreService(): Promise<void> {
    const { cluster } = this
    const stops = new Set<string>()
    const endMs = performance.now() + hangTimeoutMs
    let hasChosen = false
    for (;;) {
      for (const name of members) if (!cluster.server(name).running) this.restart(name, stops)
      const statuses = (await Promise.all(members.map((name) => cluster.status(name)))).flatMap((one) => one ?? [])
      if (statuses.length === members.length) {
        const [first] = statuses
        if (statuses.every(({ ready, stateHash }) => ready && stateHash !== '' && stateHash === first?.stateHash))
          return
        const alarms = statuses.flatMap(({ divergence }) => divergence ?? [])
        for (const { program, method } of alarms) if (method) this.blamed.add(`${program}.${method}`)
        const serving = statuses.filter(({ ready }) => ready)
        const isQuorum = serving.length === 2 && serving[0]?.stateHash === serving[1]?.stateHash
        // A member whose replay was refused has no state, and so no alarm. It gets the chosen state like the others.
        const holders = statuses.filter(({ stateHash, divergence }) => stateHash !== '' || divergence !== undefined)
        if (!hasChosen && this.blamed.size > 0 && alarms.length === (isQuorum ? 1 : Math.max(2, holders.length))) {
          hasChosen = await this.choose((serving[0] ?? holders[1])?.name ?? 'n2')
        }
      }
      expect(performance.now() < endMs, () => `the members do not serve with equal states\n${cluster.tails(members)}`)
      await sleep(100)
    }
  }

  private restart(name: string, stops: Set<string>): void {
    const { exited, stderr } = this.cluster.server(name)
    const reason = /ReplayRefused|StateDiverged/.exec(stderr)?.[0]
    expect(exited?.code === 6 && reason !== undefined, () => `${name} has crashed\n${this.cluster.tails([name])}`)
    expect(!stops.has(`${name} ${reason}`), `${name} has stopped with ${reason} again`)
    stops.add(`${name} ${reason}`)
    if (reason === 'ReplayRefused') {
      this.blamed.add(/mistakes\.\w+/.exec(this.cluster.server(name).tail(3))?.[0] ?? 'no method')
      rmSync(join(this.cluster.at(name).dataDir, 'state'), { recursive: true })
    }
    this.start(name)
  }

  /** Resolves with false if an outvoted member has stopped meanwhile, and must be started first. */
  private async choose(name: string): Promise<boolean> {
    const { code, err } = await nitrostate([
      'member',
      'choose-state',
      name,
      '--endpoints',
      this.cluster.endpoints().join(),
    ])
    expect(code === 0 || err.includes('if one has stopped, start it first'), err)
    return code === 0
  }
}
