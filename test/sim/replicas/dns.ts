/** The DNS name of the service. Each replica has a resolver of its own, whose answers may be stale and partial. */
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { World } from './world.ts'

/** For so long a resolver leaves out the same records. */
const cacheMs = 15_000

export class Dns {
  /** Whether all look-ups fail. */
  isDown = false
  private readonly world: World
  private readonly versions: { readonly sinceMs: number; readonly hosts: readonly string[] }[] = []

  constructor(world: World) {
    this.world = world
  }

  /** Replaces the records. The first is in every partial answer, so that the answers overlap. */
  publish(hosts: readonly string[]): void {
    this.versions.push({ sinceMs: this.world.time.nowMs, hosts })
  }

  /** Makes the resolver of one replica. An empty answer stands for a failed look-up. */
  resolver(random: SeededRandom): () => readonly string[] {
    const { world, versions } = this
    const { settings, time } = world
    const lagMs = random.between(0, settings.dnsLagMsMax)
    return () => {
      const version = versions.findLast(({ sinceMs }) => sinceMs <= time.nowMs - lagMs)
      if (this.isDown || version === undefined) {
        world.reached('DNS: failed look-up')
        return []
      }
      if (version !== versions.at(-1)) world.reached('DNS: stale answer')
      const cached = random.split(`${Math.floor((time.nowMs + lagMs) / cacheMs)}`)
      const hosts = version.hosts.filter((_, at) => at === 0 || !settings.isDnsPartial || cached.chance(0.75))
      if (hosts.length < version.hosts.length) world.reached('DNS: partial answer')
      return random.chance(0.5) ? hosts : hosts.toReversed()
    }
  }
}
