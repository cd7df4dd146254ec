/** Restarts one member in each round of the soak. The first member never restarts, because a restart hides leaks. */
import { expect, until } from '../harness/index.ts'
import { names } from '../trust/secure-cluster.ts'
import type { LoadContext } from './loops.ts'

const [lasting, ...restarting] = names
const restarts = [
  { role: 'leader', how: 'killed' },
  { role: 'leader', how: 'stopped' },
  { role: 'follower', how: 'killed' },
  { role: 'follower', how: 'stopped' },
  // With an odd number of entries, both members get each of them.
  { role: 'follower', how: 'killed' },
] as const

/** Resolves with a description once all members serve again. While a follower restarts, the first member leads. */
export async function restartMember(
  { cluster, clients: [client] }: LoadContext,
  round: number,
  rounds: number,
): Promise<string> {
  // The thirds of a run are compared, and a killed leader causes the longest latencies. So each third has the same restarts.
  const step = round % Math.max(restarts.length, rounds / 3)
  const name = restarting[round % restarting.length]
  const { role, how } = restarts[step % restarts.length]
  const leader = role === 'leader' ? name : lasting
  await until(`${leader} leads`, async () => {
    if ((await cluster.whole(names)) === leader) return true
    await client.admin.transferLeadership(leader)
    return false
  })
  const server = cluster.server(name)
  if (how === 'killed') await server.kill()
  else expect((await server.stop()).code === 0, () => `${name} did not stop cleanly:\n${server.tail()}`)
  cluster.start(name)
  await cluster.whole(names)
  return `${role} ${name} ${how}`
}
