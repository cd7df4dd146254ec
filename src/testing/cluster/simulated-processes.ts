/** Creates and tracks the processes of a virtual cluster that are not nodes: clients, apps and devices. */
import { assert } from '../../../base/index.ts'
import type { BasicLogger, Logger } from '../../../base/index.ts'
import { AppProcess } from './app-process.ts'
import type { SimulatedAppOptions } from './app-process.ts'
import { ClientProcess } from './client-process.ts'
import type { ClientTraits, ClientWorld } from './client-process.ts'
import { Loopback } from '../runtime/loopback.ts'
import { addressOf } from './member.ts'
import type { MemberContext } from './member.ts'
import type { SeededRandom } from '../runtime/random.ts'

/** How a simulated client process behaves, apart from its product options. */
export interface ProcessTraits extends Partial<Omit<ClientTraits, 'endpoints'>> {
  /** Nodes that may be added later, and whose addresses the process knows. */
  readonly extra?: readonly string[] | undefined
}

interface ProcessContext extends ClientWorld {
  readonly random: SeededRandom
  hosts(): readonly string[]
}

export class SimulatedProcesses {
  /** In the order in which they were made. */
  readonly names: string[] = []
  /** Clients that faults can hit. */
  readonly mortals: ClientProcess[] = []
  readonly apps: AppProcess[] = []
  /** Processes that change documents, with and without a disk. */
  readonly devices: ClientProcess[] = []
  /** The options of `connect` for all clients that are made from now on. */
  options: ClientTraits['options']
  private readonly world: ProcessContext
  private readonly members: Pick<MemberContext, 'logger' | 'programs'>
  private readonly machine = new Loopback()

  constructor(world: ProcessContext, members: Pick<MemberContext, 'logger' | 'programs'>) {
    this.world = world
    this.members = members
  }

  client(name: string, { extra = [], followLeader = true, ...traits }: ProcessTraits): ClientProcess {
    const { world } = this
    assert(!world.hosts().includes(name), () => `${name} is taken`)
    this.names.push(name)
    const endpoints = [...new Set([...world.names, ...extra])].map(addressOf)
    return new ClientProcess(name, world, world.random.split(name), {
      options: this.options,
      programs: this.members.programs,
      ...traits,
      endpoints,
      followLeader,
    })
  }

  mortalClient(name: string, traits: ProcessTraits): ClientProcess {
    const client = this.client(name, traits)
    this.mortals.push(client)
    return client
  }

  device(name: string, traits: ProcessTraits): ClientProcess {
    const device = this.client(name, traits)
    this.devices.push(device)
    return device
  }

  app(name: string, options: SimulatedAppOptions<BasicLogger>, traits: ProcessTraits): AppProcess {
    const app = new AppProcess(this.client(name, traits), this.machine, this.members.logger(name), options)
    this.apps.push(app)
    return app
  }

  logger(name: string): Logger {
    return this.members.logger(name)
  }

  /** Resumes all paused processes and starts all killed ones. */
  wake(): void {
    for (const client of [...this.mortals, ...this.devices]) {
      client.resume()
      client.start()
    }
    for (const app of this.apps) {
      app.resume()
      void app.start()
    }
  }
}
