/**
 * A simulated member's ports for draws (the random beacon). They report to the checkers, and inject the misbehaviour of
 * a cheating member, so the product needs no code for cheating.
 */
import { concatBytes, encodeValue, hex, latin1, utf8 } from '../../../base/index.ts'
import type { DealTask, Dealing, Keys, Sharing } from '../../../base/index.ts'
import { nodeKeys } from '../../../src/disk/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import type { DrawLog } from '../checkers/draws/log.ts'
import type { Cluster } from '../../../test/simulator/cluster/cluster.ts'
import type { Member } from '../../../src/testing/cluster/member.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { falseDealings } from '../coverage-table/draw-rows.ts'
import type { DrawMisbehaviour } from '../coverage-table/draw-rows.ts'
import type { FrameInterceptor } from '../../../src/testing/runtime/socket.ts'
import { timedSharing } from '../../../src/testing/ports/secret-sharing.ts'

export interface DrawPorts {
  readonly sharing: () => Promise<Sharing>
  readonly keys: Keys
  readonly interceptor: FrameInterceptor
}

/** The name of the draw with this number. */
export const drawName = (number: number): string => `lot/${number}`

/** The first name that is not in the log. */
export function nextDrawName(log: DrawLog): string {
  let number = 1
  while (log.has(drawName(number))) number++
  return drawName(number)
}

/**
 * The probability, per Raft message, that a curious member asks the peer for partial signatures of an uncommitted name.
 */
const askRate = 0.02

const corrupted = (bytes: Uint8Array): Uint8Array => bytes.map((byte, at) => (at === 7 ? byte ^ 1 : byte))

/** Creates the ports for one life of a member. */
export function drawPorts(cluster: Cluster, member: Member, { scheduler }: Life, random: SeededRandom): DrawPorts {
  const { log, parts, erased } = cluster.watched.draws
  const honest = timedSharing(scheduler, random)
  const does = (habit: DrawMisbehaviour, rate = 1): boolean => {
    const isSo = cluster.habits.get(member.name)?.includes(habit) === true && random.chance(rate)
    if (isSo) cluster.coverage.hit(`draw: ${habit}`)
    return isSo
  }
  const sharing: Sharing = {
    ...honest,
    open: () => (does('no package') ? Promise.resolve('the package is not installed') : honest.open()),
    deal: (task) => (does('false dealer') ? falseDealing(cluster, honest, task) : honest.deal(task)),
    judge: async (task) => ((await honest.judge(task)) ? !does('false accuser', 0.7) : does('accomplice')),
    async join(task) {
      if (does('no share held')) throw new Error('this member stores no share')
      const joined = await honest.join(task)
      erased.had(member.name, joined.share)
      return joined
    },
    async parts(task) {
      // The checkers do not see the log of a Byzantine member, which may be ahead.
      if (!cluster.liars.includes(member.name))
        parts.signs(
          member.name,
          task.names.map((name) => latin1(name)),
        )
      const bytes = await honest.parts(task)
      return does('false parts', 0.7) ? corrupted(bytes) : bytes
    },
    async combine(task) {
      const outcome = await honest.combine(task)
      return 'signatures' in outcome && does('false signatures')
        ? { signatures: outcome.signatures.map(corrupted) }
        : outcome
    },
    verify: async (task) => (await honest.verify(task)) !== does('false signatures'),
  }
  const derive: Keys['derive'] = (secret, purpose) => {
    // The keys of a round follow from its seed.
    if (purpose === 'keys') erased.had(member.name, secret)
    return nodeKeys.derive(secret, purpose)
  }
  const onSend: FrameInterceptor['onSend'] = (link, [header]) => {
    const round = log.ceremony?.shared?.round
    if (round === undefined || header?.[1] !== frameKinds.raft || !does('curious member', askRate)) return undefined
    const names = [drawName(1), nextDrawName(log)].slice(random.pick([0, 1])).map((name) => utf8(name))
    const ask = encodeValue({ kind: 'ask', id: 0, round, names })
    link.send(concatBytes([Uint8Array.of(header[0] ?? 0, frameKinds.draws), ask]))
    return undefined
  }
  return {
    sharing: () => Promise.resolve(sharing),
    keys: { ...nodeKeys, derive },
    interceptor: { onSend, onReceive: () => undefined },
  }
}

/** A dealer cheats in one way for a whole round. It is asked once more for its dealing when it has to reveal shares. */
async function falseDealing({ coverage, random, watched }: Cluster, honest: Sharing, task: DealTask): Promise<Dealing> {
  const lots = random.split(`dealing ${hex(task.context)}`)
  // For a new key any secret is right.
  const way = lots.pick(falseDealings.filter((one) => task.share !== undefined || one !== 'another secret dealt'))
  const isAccused = watched.draws.log.ceremony?.round?.phase === 'reveal'
  coverage.hit(`draw: ${way}`)
  if (way === 'wrong share, not revealed' && isAccused) throw new Error('this dealer reveals nothing')
  if (way === 'another secret dealt') return honest.deal({ ...task, share: task.share && corrupted(task.share) })
  const dealing = await honest.deal(task)
  if (way === 'bad commitments') return { ...dealing, commitments: corrupted(dealing.commitments) }
  if (way === 'wrong share, revealed rightly' && isAccused) return dealing
  const victim = lots.pick(dealing.shares)
  return { ...dealing, shares: dealing.shares.map((share) => (share === victim ? corrupted(share) : share)) }
}
