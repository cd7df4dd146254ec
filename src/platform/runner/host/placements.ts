/**
 * Follows the instances that the planner has assigned to this host, and whether the cluster allows services to start.
 */
import { messageOf, text } from '../../../../base/index.ts'
import { mayRunIn, placedAt, placedPrefix, runsInKey } from '../state/keys.ts'
import type { InstanceId, Placement } from '../state/model.ts'
import { readPlaced } from '../state/values.ts'
import type { HostPorts } from './ports.ts'
import { followKeys } from './follow-keys.ts'

/**
 * Names must be validated, because they become file paths and environment values, and any user who may deploy can write
 * them.
 */
export const isName = (name: string): boolean => /^[a-z][a-z\d-]{0,62}$/.test(name)

/** The range of one key. */
export const onlyKey = (key: string): { readonly start: string; readonly end: string } => ({
  start: key,
  end: `${key}\0`,
})

export interface PlacementEntry {
  readonly place: InstanceId
  readonly placed: Placement
}

export class Placements {
  /** The placements by key. Undefined until the cluster has answered; until then, nothing is started or stopped. */
  all: ReadonlyMap<string, PlacementEntry> | undefined
  /** False in a restored backup, and until that is known. */
  mayStart = false
  private readonly ports: HostPorts
  private readonly changed: () => void

  constructor(ports: HostPorts, changed: () => void) {
    this.ports = ports
    this.changed = changed
  }

  /** Resolves when the signal has aborted. */
  async follow(host: string, signal: AbortSignal): Promise<void> {
    await Promise.all([this.followPlaced(host, signal), this.followRunsIn(signal)])
  }

  private followPlaced(host: string, signal: AbortSignal): Promise<void> {
    const all = new Map<string, PlacementEntry>()
    return followKeys(this.ports, { prefix: placedPrefix(host) }, signal, ({ changes, isAll }) => {
      if (isAll) all.clear()
      for (const [key, entry] of changes) {
        const placement = entry && this.read(key, entry.value)
        if (placement === undefined) all.delete(key)
        else all.set(key, placement)
      }
      this.all = all
      this.changed()
    })
  }

  private read(key: string, value: Uint8Array): PlacementEntry | undefined {
    const place = placedAt(key)
    let reason = 'it names no instance'
    try {
      if (place !== undefined && isName(place.namespace) && isName(place.name))
        return { place, placed: readPlaced(value) }
    } catch (error) {
      reason = messageOf(error)
    }
    this.ports.logger.warn({ key, reason }, 'ignoring a malformed placement')
    return undefined
  }

  private followRunsIn(signal: AbortSignal): Promise<void> {
    const { client, logger } = this.ports
    return followKeys(this.ports, onlyKey(runsInKey), signal, async ({ changes }) => {
      const [, entry] = changes.at(-1) ?? []
      this.mayStart = mayRunIn((await client.admin.status({ signal })).clusterId, entry && text(entry.value))
      if (!this.mayStart) {
        logger.warn(
          {},
          'this cluster is a restored backup, so nothing is started until "nitrostate service host resume"',
        )
      }
      this.changed()
    })
  }
}
