/** Decides when a handler that failed for lack of room runs again. Each run in vain would repeat its other effects. */
import type { Clock, NitroError } from '../../base/index.ts'
import type { Admin, NodeStatus } from '../api/index.ts'
import { isOutage } from './outage.ts'

const pauseMsMin = 2_000
const pauseMsMax = 30_000
/** After this long a handler runs even without room, since it may need none by now, or be the one that would make some. */
const waitMsMax = 3_600_000
/** A handler may need less once data is gone, so it also runs when the state has shrunk to this share. */
const shrunkShare = 0.9
const statusTimeoutMs = 2_000

export interface RoomPorts {
  readonly clock: Clock
  /** Without a cluster there is nothing to check, and only the pauses apply. */
  readonly known: { readonly state: { readonly admin: Pick<Admin, 'status'> } | undefined }
}

/** The wait of one job or event, from a refusal to the next run. */
export class RoomWait {
  private readonly ports: RoomPorts
  private readonly refusal: NitroError['details']
  private readonly sinceMs: number
  private readonly firstPauseMs: number

  /** `refusal` is undefined if another process got it. Pauses go on growing from the wait `before`. */
  constructor(ports: RoomPorts, refusal: NitroError | undefined, before?: RoomWait) {
    this.ports = ports
    this.refusal = refusal?.details ?? {}
    this.sinceMs = ports.clock.monotonicMs()
    this.firstPauseMs = before === undefined ? pauseMsMin : 2 * before.pauseMs
  }

  /** The time until the next check. */
  get pauseMs(): number {
    return Math.ceil(Math.min(pauseMsMax, Math.max(this.firstPauseMs, this.waitedMs / 4)))
  }

  /** Whether the handler may run again. Never rejects. */
  async isOver(): Promise<boolean> {
    if (this.waitedMs >= waitMsMax) return true
    try {
      const status = await this.ports.known.state?.admin.status({ timeoutMs: statusTimeoutMs })
      return hasRoom(status?.space, this.refusal)
    } catch (error) {
      return !isOutage(error)
    }
  }

  private get waitedMs(): number {
    return this.ports.clock.monotonicMs() - this.sinceMs
  }
}

function hasRoom(space: NodeStatus['space'], { resource, needed, used: usedBefore }: NitroError['details']): boolean {
  if (space === undefined) return true
  if (space.shortages.some(({ blocksGrowth }) => blocksGrowth)) return false
  if (typeof needed !== 'number') return space.reachedQuotas.length === 0
  const [used, limit] = resource === 'quotaKeys' ? [space.keys, space.quotaKeys] : [space.bytes, space.quotaBytes]
  const hasShrunk = used < Math.min(limit, shrunkShare * Number(usedBefore))
  return limit === 0 || used + needed <= limit || hasShrunk
}
