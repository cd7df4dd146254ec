/** Test fixture: nodes that compute draws (the random beacon) with real curve arithmetic, under virtual time. */
import { hex, isNitroError } from '../../../base/index.ts'
import type { Logger, Sharing } from '../../../base/index.ts'
import { inThreadSharing } from '../../../src/draws/in-thread.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { readSecrets } from '../../../src/replica/draws/share-file.ts'
import { World } from '../world.ts'
import { smallFilesIn } from '../../../src/replica/index.ts'

export const missing = 'the package @noble/curves is not installed'

export class DrawingCluster {
  readonly world = new World()
  readonly nodes = new Map<string, Node>()
  /** Injected faults by member. Each takes effect as soon as it is set. */
  readonly habits = new Map<string, (honest: Sharing) => Partial<Sharing>>()
  /** `member message whom` of each warning. */
  readonly warnings: string[] = []
  private peers: Record<string, string> = {}

  constructor() {
    this.world.sharing = (name) => {
      const honest = inThreadSharing()
      const present = (): Sharing => ({ ...honest, ...this.habits.get(name)?.(honest) })
      return new Proxy(honest, { get: (_, method: keyof Sharing) => present()[method] })
    }
  }

  async form(...names: string[]): Promise<void> {
    this.peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    await Promise.all(names.map((name) => this.start(name)))
  }

  async start(name: string, options: NodeOptions = { peers: this.peers }): Promise<void> {
    const silent = (): void => undefined
    const warn = ({ member = '' }: { member?: string }, message: string): void =>
      void this.warnings.push(`${name}: ${message} ${member}`.trim())
    const logger: Logger = { debug: silent, info: silent, warn, error: warn, child: () => logger }
    const node = await this.world.open(name, { logger, ...options })
    this.nodes.set(name, node)
    await node.ready()
  }

  /** Joins a new node through member `by`, and waits until it is a voter. */
  async join(name: string, by: string): Promise<void> {
    this.world.disks.delete(name)
    await this.start(name, { join: [`${by}:1`] })
    await this.world.until(() => this.node(name).status().role !== 'learner')
  }

  async stop(name: string): Promise<void> {
    await this.node(name).close()
    this.nodes.delete(name)
  }

  node(name: string): Node {
    return this.nodes.get(name) as Node
  }

  lacksPackage(name: string): void {
    this.habits.set(name, () => ({ open: () => Promise.resolve(missing) }))
  }

  /** Waits until all running members know these holders, and have a share if they are one. */
  heldBy(...names: string[]): Promise<void> {
    return this.world.until(() =>
      [...this.nodes].every(([name, node]) => {
        const { draws } = node.status()
        return draws?.holders.toSorted().join() === names.join() && draws.hasShare === names.includes(name)
      }),
    )
  }

  /** Every secret in the file of a member. */
  async secretsOf(name: string): Promise<string[]> {
    const found = await readSecrets(smallFilesIn(this.world.disk(name), 'data').shares)
    if (typeof found !== 'object') throw new Error(`the file of ${name} is ${found}`)
    return [...found.shares, ...found.seeds].map(({ bytes }) => hex(bytes))
  }

  async end(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.close({ transfer: false })))
    this.world.stop()
  }
}

/** `Code: message` of a failure. */
export const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'none',
    (error: unknown) => (isNitroError(error) ? `${error.code}: ${error.message}` : String(error)),
  )
