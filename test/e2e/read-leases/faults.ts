/** The faults of the scenario `read-leases`. */
import { sleep, until } from '../harness/index.ts'
import type { Replicas } from './replicas.ts'

type Fault = (replicas: Replicas) => Promise<void>
type Victim = (replicas: Replicas) => Promise<number>

const leader: Victim = async (replicas) => (await replicas.roles()).leader

/** One that holds a lease, if any does. */
const follower: Victim = async (replicas) => {
  const { followers, holders } = await replicas.roles()
  const candidates = holders.length > 0 ? holders : followers
  return candidates[Math.floor(Math.random() * candidates.length)]
}

function restart(victim: Victim, isOrderly = false): Fault {
  return async (replicas) => {
    const at = await victim(replicas)
    if (isOrderly) await replicas.ask(at, 'close')
    await replicas.processes[at].kill()
    await sleep(500)
    await replicas.open(at)
    await replicas.ask(at, 'begin')
  }
}

function pause(victim: Victim, ms: number): Fault {
  return async (replicas) => {
    const process = replicas.processes[await victim(replicas)]
    process.pause()
    await sleep(ms)
    process.resume()
  }
}

function block(ms: number, isAsleep = false): Fault {
  return async (replicas) => void (await replicas.ask(await follower(replicas), 'block', ms, isAsleep))
}

async function transfer(replicas: Replicas, except?: number): Promise<void> {
  const { leader: from, followers } = await replicas.roles()
  const to = followers.find((at) => at < replicas.voters && at !== except)
  await replicas.ask(from, 'admin', 'transferLeadership', `n${to}`)
}

/** By the end of the sentence "no read is stale when". */
export const faults: Readonly<Record<string, Fault>> = {
  'a follower is killed': restart(follower),
  'the leader is killed': restart(leader),
  'a follower closes': restart(follower, true),
  'the leader closes': restart(leader, true),
  'a follower is paused': pause(follower, 600),
  'the leader is paused': pause(leader, 1_500),
  'the event loop of a follower is blocked': block(100),
  'the machine of a follower sleeps': block(600, true),
  'a follower is cut off': async (replicas) => replicas.network.part([await follower(replicas)], () => sleep(600)),
  'the leader is cut off with a minority': async (replicas) => {
    const { leader: at, followers } = await replicas.roles()
    const others = followers.filter((one, place) => one >= replicas.voters || place < (replicas.voters - 3) / 2)
    await replicas.network.part([at, ...others], () => sleep(2_500))
  },
  'leadership is transferred': (replicas) => transfer(replicas),
  'leadership is transferred while a holder is cut off': async (replicas) => {
    const at = await follower(replicas)
    await replicas.network.part([at], () => Promise.all([transfer(replicas, at), sleep(500)]))
  },
}

/** The removed replica goes on trying to read. */
export async function removeHolder(replicas: Replicas): Promise<void> {
  const at = await until('a follower holds a lease', async () => (await replicas.roles()).holders.at(-1))
  await until(`n${at} is removed`, async () => {
    const code = await replicas.ask(await leader(replicas), 'admin', 'removeMember', `n${at}`)
    return code === 'ok' || code === 'MemberUnknown'
  })
  replicas.members.delete(at)
  await sleep(1_000)
}
