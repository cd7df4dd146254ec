/** A virtual cluster whose members have different code under one version, and a supervisor that restarts them. */
import { present } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster, ClusterOptions } from '../../simulator/cluster/cluster.ts'

/** The methods that differ between variants, each named after the only thing that differs. */
export const differingMethods = ['key', 'result', 'lease'] as const
const leaseId = 77

function variantOf(variant: number, ranAt: (index: number) => void): Program {
  return {
    name: 'shop',
    version: 1,
    methods: {
      same: (tx) => tx.put('same', `${tx.index}`),
      key(tx) {
        ranAt(tx.index)
        tx.put('key', `${variant}`)
      },
      result(tx) {
        ranAt(tx.index)
        return variant
      },
      lease(tx) {
        ranAt(tx.index)
        tx.leases.grant(600_000 + variant, leaseId)
      },
      revoke(tx) {
        if (tx.leases.get(leaseId) !== undefined) tx.leases.revoke(leaseId)
      },
    },
  }
}

export class DifferingWorld {
  readonly cluster: Cluster
  /** The entry of the first call of a differing method. */
  firstIndex: number | undefined
  /** The members that have stopped by themselves, each with its error code. */
  readonly stops: string[] = []

  /** Member `n1` gets the first variant, and so on. */
  constructor(variants: readonly number[], options: ClusterOptions) {
    this.cluster = cluster(variants.length, options)
    for (const [at, variant] of variants.entries())
      this.cluster.install(`n${at + 1}`, [variantOf(variant, (index) => (this.firstIndex ??= index))])
  }

  async start(): Promise<void> {
    const { cluster: world } = this
    world.startAll()
    await world.until(() => world.converged() && this.node('n1').status().active.includes('shop 1'), 20_000)
  }

  node(name: string): Node {
    return present(this.cluster.node(name), `the node ${name}`)
  }

  /** Lets time pass, and restarts each member that stops. */
  async supervise(durationMs: number, isDone = (): boolean => false): Promise<void> {
    const { cluster: world } = this
    const untilMs = world.time.nowMs + durationMs
    while (world.time.nowMs < untilMs && !isDone()) {
      await world.run(50)
      for (const name of world.names.filter((one) => world.node(one)?.status().role === 'stopped')) {
        this.stops.push(`${name} ${(await world.answer(this.node(name).stopped))?.code}`)
        await this.restart(name)
      }
    }
  }

  /** Cuts a member's power, and waits until it is open again. */
  async restart(name: string): Promise<void> {
    this.cluster.restart(name)
    await this.cluster.until(() => this.cluster.node(name) !== undefined, 10_000)
  }

  /** Resolves with `ok` or with the code of the error. */
  outcomeOf(request: Promise<unknown>): Promise<string> {
    return this.cluster.answer(
      request.then(
        () => 'ok',
        (error: { readonly code: string }) => error.code,
      ),
    )
  }
}
