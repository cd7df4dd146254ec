/** Channels between members and clients of the previous release and of this build, in every direction. */
import { freePorts } from '../../../bench/cluster/process.ts'
import { expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { load } from '../builds.ts'
import type { Builds } from '../builds.ts'

const names = ['a', 'thé', 'unheard']
const count = 3_000

export async function channels(report: Report, builds: Builds): Promise<void> {
  report.section('channels')
  const [released, current] = await Promise.all([load(builds.released), load(builds.current)])
  const peers = Object.fromEntries((await freePorts(3)).map((port, at) => [`n${at}`, `127.0.0.1:${port}`]))
  const nodes = await Promise.all(
    [released, current, current].map((build, at) => build.openNode({ name: `n${at}`, listen: peers[`n${at}`], peers })),
  )
  const hosts = [...nodes]
  try {
    await Promise.all(nodes.map((node) => node.ready()))
    for (const { address } of nodes.slice(0, 2)) {
      for (const build of [released, current])
        hosts.push(await build.connect({ endpoints: [address], followLeader: false }))
    }
    const all = await Promise.all(hosts.map(listen))
    await report.check("every member and client gets each one's messages in order", () => exchange(hosts, all))
    await report.check('a message that this build gives up is a gap for the subscribers of both builds', async () => {
      // A member, and a client of the release's member.
      for (const sender of [hosts[1], hosts[4]]) {
        for (const seen of all) seen.length = 0
        const stop = new AbortController()
        const lost = sender.channels.publish('a', 'lost', { signal: stop.signal })
        stop.abort()
        await Promise.allSettled([lost, sender.channels.publish('a', 'next')])
        await until('all have the next message', () => all.every((seen) => seen.includes('next')))
        for (const seen of all) expect(seen.at(seen.indexOf('next') - 1) === 'gap', `one has seen ${seen.join()}`)
      }
    })
  } finally {
    for (const host of hosts.toReversed()) await host.close()
  }
}

async function listen(host): Promise<string[]> {
  const seen: string[] = []
  const onGap = () => void seen.push('gap')
  for (const name of names.slice(0, 2))
    await host.channels.subscribe(name, (message) => void seen.push(message.text().trim()), { onGap })
  return seen
}

async function exchange(hosts, all: readonly string[][]): Promise<void> {
  const numbers = Array.from({ length: count }, (_, at) => at)
  const heard = numbers.filter((number) => number % 3 !== 2)
  for (const [at, { channels: own }] of hosts.entries()) {
    for (const seen of all) seen.length = 0
    const textOf = (number: number): string => `${at}:${number}`
    await Promise.all(
      numbers.map((one) => own.publish(names[one % 3], textOf(one).padEnd(one % 50 === 0 ? 30_000 : 0))),
    )
    await until(`all have the last message of ${at}`, () => all.every((seen) => seen.includes(textOf(count - 2))))
    // A member that stalls on a busy machine is a gap, although nothing is lost.
    for (const [to, seen] of all.entries())
      expect(
        seen.filter((one) => one !== 'gap').join() === heard.map(textOf).join(),
        `${to} has wrong messages of ${at}`,
      )
  }
}
