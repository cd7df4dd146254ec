/**
 * Lets a worker become the single node whose files are in the root of its data directory, where it would otherwise found a cluster.
 * The other workers then join it. ADR 0091 has the reasons.
 */
import { NitroError, hex, isNitroError, messageOf } from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import { lockDirectory } from '../../disk/index.ts'
import type { MemberData } from '../data/member-data.ts'
import type { Origin } from '../data/origin.ts'
import { discardFetchedSeed } from '../data/seed.ts'
import { holdsMember, moveMember, obstacleIn } from '../data/single-node.ts'
import type { Obstacle } from '../data/single-node.ts'
import { takeoverAdvice } from '../data/unused-data.ts'
import type { WorkerLayout } from '../ports/discovery-options.ts'
import type { DiscoveryContext } from './context.ts'
import { areEmpty, namesOf } from './decisions.ts'
import { replicasOf } from './survey.ts'
import type { Survey } from './survey.ts'

/** `waiting` and `declined` leave the worker as it was. */
export type TakeoverOutcome =
  | { readonly kind: 'taken'; readonly data: MemberData }
  | { readonly kind: 'waiting'; readonly why: string }
  | { readonly kind: 'declined' }

export class Takeover {
  private readonly context: DiscoveryContext
  private readonly layout: WorkerLayout
  private readonly openMember: () => Promise<MemberData>
  private hasEnded = false

  constructor(context: DiscoveryContext, layout: WorkerLayout, openMember: () => Promise<MemberData>) {
    this.context = context
    this.layout = layout
    this.openMember = openMember
  }

  /**
   * Call before this worker stores a founding list, when a survey has shown that all replicas are empty. `archived` is the point of
   * the archive that this worker has restored. Throws `InvalidArgument` if the replicas would start without the node's data.
   */
  async attempt(survey: Survey, archived: Origin | undefined): Promise<TakeoverOutcome> {
    const { dataDirectory, onDisk } = this.context
    if (this.hasEnded) return { kind: 'declined' }
    if (!areEmpty(survey)) return this.decline({ why: 'the replicas have a cluster already' })
    // Others may form a cluster at any moment with a list that this worker has stored.
    if (dataDirectory.identity.stage !== 'new') return this.refuse({ why: 'the replicas have begun another cluster' })
    if (survey.self.seed !== '' && archived === undefined) return this.decline({ why: 'a backup was restored' })
    // Workers with different directories take turns, or each could take over a node of its own.
    const earlier = replicasOf(survey).filter(
      ({ incarnation, founders }) => hex(incarnation) < hex(survey.self.incarnation) && founders.length === 0,
    )
    if (archived === undefined && earlier.length > 0)
      return { kind: 'waiting', why: `waiting for ${namesOf(earlier)} to accept the founding list` }
    return onDisk(() => this.lockAndTake(archived))
  }

  /** Gives the takeover up, and warns if the node is still there. */
  async decline(obstacle: Obstacle): Promise<TakeoverOutcome> {
    const reason = this.hasEnded ? undefined : await this.adviceOn(obstacle)
    if (reason !== undefined) this.context.ports.logger.warn({ reason }, 'found data that this node does not use')
    this.hasEnded = true
    return { kind: 'declined' }
  }

  private async refuse(obstacle: Obstacle): Promise<TakeoverOutcome> {
    const advice = await this.adviceOn(obstacle)
    if (advice !== undefined) throw new NitroError('InvalidArgument', advice)
    return this.decline(obstacle)
  }

  /** Undefined if the node is gone. */
  private async adviceOn(obstacle: Obstacle): Promise<string | undefined> {
    const { options, ports } = this.context
    if (!holdsMember(await ports.files.list(this.layout.root))) return undefined
    return takeoverAdvice(this.layout, obstacle, options.archive !== undefined)
  }

  private async lockAndTake(archived: Origin | undefined): Promise<TakeoverOutcome> {
    const { dataDirectory, ports } = this.context
    const { files, kv, logger } = ports
    const { own, root } = this.layout
    let lock: Kv
    try {
      lock = await lockDirectory(files, kv, root)
    } catch (error) {
      if (!isNitroError(error, 'DirectoryLocked')) return this.refuse({ why: messageOf(error) })
      // A process manager stops the old process some time after it has started the new ones.
      return { kind: 'waiting', why: `waiting for the node in ${root} to stop, to take its data over` }
    }
    try {
      const obstacle = await obstacleIn(ports, root, archived)
      if (obstacle !== undefined)
        return await (obstacle.prefersArchive ? this.decline(obstacle) : this.refuse(obstacle))
      await discardFetchedSeed(files, own)
      const failure = await moveMember(files, root, own)
      await dataDirectory.identifyAgain()
      if (failure !== undefined) return await this.refuse(failure)
    } finally {
      await lock.close()
    }
    logger.info({ from: root, to: own }, 'took over the data of a single node')
    return { kind: 'taken', data: await this.openMember() }
  }
}
