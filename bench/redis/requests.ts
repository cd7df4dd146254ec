/** The parts of the comparison with Redis in which three replicas make calls or answer web requests. */
import { join, resolve } from 'node:path'
import { withDirectory } from '../harness/directory.ts'
import { Deployment } from './deployment.ts'
import type { Replica, System } from './deployment.ts'
import { calls, replicaCount } from './messages.ts'
import type { Call, Limiter, Shop } from './messages.ts'
import { compare } from './rounds.ts'
import type { Contender, Load, Plan } from './rounds.ts'
import { Visitors } from './visitors.ts'

export interface RequestPlan extends Plan {
  readonly parts: readonly string[]
  /** For calls. The heaviest load comes first, since it warms the compiler up soonest. */
  readonly inFlights: readonly number[]
  /** The delays of the network with which the pages are measured. All other parts run without any. */
  readonly delaysMs: readonly number[]
}

const userCount = 1_000
const webInFlight = 100
const webPerSecond = 300
const floodPerSecond = 1_000
/** No user of the shop comes near this limit, even at the full rate. */
const shopLimit = 10_000
const floodLimit = 100

const limiter: Limiter = { limit: shopLimit, options: {} }
const inBackground: Limiter = { limit: shopLimit, options: { countInBackground: true } }
const page: Shop = { framework: 'express', hasCache: true }

/** The shop of each part, which every system runs, and then those that only this build runs. */
const shops: Readonly<Record<string, readonly [Shop, ...Shop[]]>> = {
  express: [
    { framework: 'express', limiter },
    { framework: 'express', limiter: inBackground },
  ],
  fastify: [
    { framework: 'fastify', limiter },
    { framework: 'fastify', limiter: inBackground },
  ],
  page: [page, { ...page, sessions: { consistency: 'leased' } }],
  'limited-page': [{ ...page, limiter }],
}

export const requestParts: readonly string[] = [...calls, ...Object.keys(shops), 'flood']

/** `othersIn` gives the systems beside this build, and may unpack them into the folder. */
export function compareRequests(othersIn: (folder: string) => readonly System[], plan: RequestPlan): Promise<void> {
  return withDirectory(async (directory) => {
    const systems = othersIn(join(directory, 'package'))
    for (const delayMs of new Set([0, ...plan.delaysMs])) {
      const parts = requestParts.filter(
        (part) =>
          plan.parts.includes(part) && (shops[part]?.[0].hasCache ? plan.delaysMs.includes(delayMs) : delayMs === 0),
      )
      if (parts.length === 0) continue
      const others = systems.map((system) => new Deployment(system, directory, delayMs))
      const ours = new Deployment({ title: 'this build', kind: 'node', root: resolve('.') }, directory, delayMs)
      try {
        await Promise.all([ours, ...others].map((deployment) => deployment.open()))
        for (const part of parts) await comparePart(part, ours, others, plan)
      } finally {
        await Promise.all([ours, ...others].map((deployment) => deployment.close()))
      }
    }
  })
}

function comparePart(part: string, ours: Deployment, others: readonly Deployment[], plan: RequestPlan): Promise<void> {
  const [call, variants] = [calls.find((one) => one === part), shops[part]]
  if (call !== undefined) return compareCalls(call, ours, others, plan)
  if (variants === undefined) return compareFloods(ours, others, plan)
  return compareShops(ours.delayMs === 0 ? part : `${part}, ${ours.delayMs} ms each way`, variants, ours, others, plan)
}

function compareCalls(call: Call, ours: Deployment, others: readonly Deployment[], plan: RequestPlan): Promise<void> {
  const contender = (deployment: Deployment): Contender => ({
    title: deployment.system.title,
    deployment,
    loads: plan.inFlights.map((inFlight) => callLoad(deployment.replicas, call, inFlight)),
  })
  return compare(call, [contender(ours)], others.map(contender), plan)
}

function callLoad(replicas: readonly Replica[], call: Call, inFlight: number): Load {
  const ask = async (replica: Replica, lanes: number, forMs: number): Promise<number> =>
    (await replica.ask({ kind: 'run', call, lanes, forMs }, 'done')).requests
  const together: Load['run'] = async (forMs) => {
    const startMs = performance.now()
    const counts = await Promise.all(
      replicas.map((one, at) => ask(one, Math.floor((inFlight + at) / replicaCount), forMs)),
    )
    const requests = counts.reduce((sum, count) => sum + count)
    return { requests, figures: { 'requests a second': (1000 * requests) / (performance.now() - startMs) } }
  }
  // Each replica counts as if it got a third of the requests, although the leader answers more.
  const inTurn: Load['run'] = async (forMs) => {
    let [requests, meanMs] = [0, 0]
    for (const replica of replicas) {
      const startMs = performance.now()
      const count = await ask(replica, inFlight, forMs / replicaCount)
      meanMs += (performance.now() - startMs) / count / replicaCount
      requests += count
    }
    return { requests, figures: { 'requests a second': 1000 / meanMs } }
  }
  return { title: `${inFlight} in flight`, run: inFlight >= replicaCount ? together : inTurn }
}

async function compareShops(
  title: string,
  variants: readonly [Shop, ...Shop[]],
  ours: Deployment,
  others: readonly Deployment[],
  plan: Plan,
): Promise<void> {
  const contender = async (deployment: Deployment, shop: Shop): Promise<Contender> => {
    const visitors = await openShop(deployment, shop, userCount)
    const full: Load = {
      title: `${webInFlight} in flight`,
      async run(forMs) {
        const startMs = performance.now()
        const { length: requests } = await visitors.saturate(webInFlight, forMs)
        if (visitors.refusals > 0) throw new Error(`${deployment.system.title} has refused a user below the limit`)
        return { requests, figures: { 'requests a second': (1000 * requests) / (performance.now() - startMs) } }
      },
    }
    return { title: titleOf(deployment, shop), deployment, loads: [full, pacedLoad(visitors, webPerSecond)] }
  }
  const own: Contender[] = []
  for (const shop of variants) own.push(await contender(ours, shop))
  await compare(title, own, await Promise.all(others.map((other) => contender(other, variants[0]))), plan)
}

/** All requests come from one user, who is over the limit after the first few. Redis takes no part. */
async function compareFloods(ours: Deployment, others: readonly Deployment[], plan: Plan): Promise<void> {
  const contender = async (deployment: Deployment, options: Limiter['options'] = {}): Promise<Contender> => {
    const shop: Shop = { framework: 'express', limiter: { limit: floodLimit, options } }
    const visitors = await openShop(deployment, shop, 1)
    await deployment.turn(async () => {
      for (let tries = 0; visitors.refusals === 0; tries++) {
        if (tries > floodLimit) throw new Error(`${deployment.system.title} refuses nothing`)
        await visitors.saturate(webInFlight, 10)
      }
    })
    return { title: titleOf(deployment, shop), deployment, loads: [pacedLoad(visitors, floodPerSecond)] }
  }
  const nodes = others.filter(({ system }) => system.kind === 'node')
  const own = await contender(ours, { refuseLocally: true })
  await compare('flood', [own], await Promise.all(nodes.map((other) => contender(other))), plan)
}

function openShop(deployment: Deployment, shop: Shop, users: number): Promise<Visitors> {
  return deployment.turn(async () => {
    const request = { kind: 'serve', ...shop } as const
    const ports = await Promise.all(deployment.replicas.map(async (one) => (await one.ask(request, 'serving')).port))
    const visitors = new Visitors(ports, users)
    await visitors.logIn()
    return visitors
  })
}

function pacedLoad(visitors: Visitors, perSecond: number): Load {
  return {
    title: `${perSecond} a second`,
    isPaced: true,
    async run(forMs) {
      const times = (await visitors.arrive(perSecond, forMs)).toSorted((a, b) => a - b)
      const percentile = (share: number): number => times[Math.floor(share * times.length)] ?? Number.NaN
      return { requests: times.length, figures: { 'median, ms': percentile(0.5), 'p99, ms': percentile(0.99) } }
    },
  }
}

function titleOf({ system }: Deployment, shop: Shop): string {
  const sessions = shop.sessions?.consistency === undefined ? [] : [`${shop.sessions.consistency} sessions`]
  return [system.title, ...Object.keys(shop.limiter?.options ?? {}), ...sessions].join(', ')
}
