/**
 * One simulated run: members and clients publish and subscribe, while links break, members restart, publishers give up and permissions
 * are revoked. With odd seeds, some members do not read packs.
 */
import { violationsOf } from './checker.ts'
import type { Observed, Sent } from './checker.ts'
import { started, withUser, withoutPacks } from './world.ts'

/** Clients lose their permission for the last two during the run. */
const channels = ['a', 'x', 'y']
const clients = ['c1', 'c2', 'c3']
const faultyMs = 25_000
const settleMs = 14_000

export async function simulate(seed: number) {
  const isBft = seed % 4 === 3
  const older = new Set(seed % 2 === 1 ? ['n2'] : [])
  using _ = withoutPacks(older)
  const world = await started(isBft ? 4 : 3, { seed, consensus: isBft ? 'bft' : 'raft' })
  const random = world.random.split('channels')
  // Where faults are frequent, the gap of one hides that another is not reported.
  const faultRate = [0.005, 0.04, 0.015][seed % 3]
  const nowMs = world.clock.nowMs
  const login = await withUser(world)
  for (const key of channels.slice(1))
    await world.answer(world.node('n1').auth.roleGrantPermission('chat', { access: 'readwrite', key }))
  await world.until(() => world.converged(), 5_000)

  const sent: Sent[] = []
  const observed: Observed[] = []
  /** The running processes by name. `life` tells a restarted member from its predecessor. */
  const hosts = new Map()
  /** For each revoked channel, an index of the log that includes its revocation. */
  const revokedAt = new Map<string, number>()
  /** The messages that no member may pass to a client. A member that restarts may fall behind again. */
  const forbidden = new Set<number>()
  const revoking = new Set<string>()

  function enter(name: string, host): void {
    const process = {
      host,
      life: `${name} since ${Math.round(nowMs())} ms`,
      isMember: name.startsWith('n'),
      own: [],
      sent: [],
    }
    hosts.set(name, process)
    for (const channel of channels) void subscribe(process, channel)
  }

  async function subscribe({ host, life, isMember, own }, channel: string): Promise<void> {
    const events: Observed['events'] = []
    const handler = (message) => {
      const what = message.json()
      events.push({ atMs: nowMs(), what, isForbidden: !isMember && forbidden.has(what) })
    }
    const onGap = () => void events.push({ atMs: nowMs(), what: 'gap' })
    const subscription = await host.channels.subscribe(channel, handler, { onGap })
    const record: Observed = { name: `${channel} on ${life}`, channel, openedMs: nowMs(), events }
    observed.push(record)
    own.push(record)
    const reason = await subscription.ended
    record.end ??= { atMs: nowMs(), code: reason?.code ?? 'closed' }
  }

  /** Publishes a few messages in one batch. With `isGivenUp`, about half of them are aborted before they are sent. */
  function publish(isQuiet: boolean, isGivenUp = false): void {
    const process = random.pick([...hosts.values()])
    const { host, life, isMember } = process
    for (let left = random.between(1, 6); left > 0; left--) {
      const channel = random.pick(channels)
      const hasApplied = (name) => world.node(name)?.replica.group?.machine?.appliedIndex >= revokedAt.get(channel)
      const number = sent.length
      const message: Sent = { sender: life, channel, number, beganMs: nowMs(), isByMember: isMember, isQuiet }
      sent.push(message)
      process.sent.push(message)
      if (world.names.every(hasApplied)) forbidden.add(number)
      const stop = new AbortController()
      const options = isGivenUp ? { signal: stop.signal } : { timeoutMs: random.pick([undefined, 300]) }
      host.channels.publish(channel, String(number).padEnd(random.chance(0.02) ? 20_000 : 0), options).then(
        () => (message.acceptedMs = nowMs()),
        () => (message.hasFailed = true),
      )
      if (random.chance(0.5)) stop.abort()
    }
  }

  /** Repeats the revocation until a member confirms it. */
  function revoke(channel: string): void {
    const node = world.node(random.pick(world.names))
    revoking.add(channel)
    const done = () => revokedAt.has(channel) || revokedAt.set(channel, node.status().commitIndex)
    node?.auth
      .roleRevokePermission('chat', channel)
      .then(done, (error) => error.code === 'PermissionNotGranted' && done())
  }

  let repairs: { atMs: number; run: () => void }[] = []
  function inject(): void {
    const member = random.pick(world.names)
    const other = random.pick(world.hosts().filter((name) => name !== member))
    const forMs = random.pick([50, 400, 1_500, 3_000, 7_000, 18_000])
    const later = (run: () => void) => repairs.push({ atMs: nowMs() + forMs, run })
    const kind = random.between(0, 9)
    if (kind < 1.5) {
      const client = random.pick(clients)
      world.isolate(client, random.pick(['cut', 'blackhole']))
      later(() => world.rejoin(client))
    } else if (kind < 6) {
      world.partition(member, other, random.pick(['cut', 'cut', 'blackhole']))
      later(() => world.heal(member, other))
    } else if (kind < 8) {
      // What is under way on a slow link is overtaken, or lost with its sender.
      world.network.delay(member, other, 150, 300)
      later(() => world.network.delay(member, other, ...world.delayMs))
    } else if (hosts.has(member)) {
      for (const record of hosts.get(member).own) record.end ??= { atMs: nowMs(), code: 'killed' }
      hosts.delete(member)
      forbidden.clear()
      world.kill(member)
      if (seed % 2 === 1 && !older.delete(member)) older.add(member)
      later(() => world.start(member))
    }
  }

  async function pass(forMs: number, step: () => void): Promise<void> {
    for (const untilMs = nowMs() + forMs; nowMs() < untilMs;) {
      await world.run(random.between(10, 90))
      for (const name of world.names) if (!hosts.has(name) && world.node(name)) enter(name, world.node(name))
      step()
    }
  }

  for (const name of clients) enter(name, await world.answer(world.client(name).connect(login)))
  await pass(500, () => publish(true))
  await world.run(100)
  await pass(faultyMs, () => {
    for (const { atMs, run } of repairs) if (atMs <= nowMs()) run()
    repairs = repairs.filter(({ atMs }) => atMs > nowMs())
    if (random.chance(faultRate)) inject()
    if (random.chance(0.01)) revoke(random.pick(channels.slice(1)))
    publish(false, random.chance(faultRate / 4))
  })
  world.healAll()
  await pass(settleMs, () => {
    for (const channel of revoking) if (!revokedAt.has(channel) && random.chance(0.1)) revoke(channel)
  })
  await pass(1_000, () => publish(true))
  await pass(300, () => publish(true, true))
  await world.run(1_000)

  for (const { isMember, own } of hosts.values())
    for (const record of own) record.isRevoked = !isMember && revoking.has(record.channel)
  for (const process of hosts.values())
    for (const message of process.sent) message.canBeTold = process.isMember || !revoking.has(message.channel)
  const events = observed.flatMap((one) => one.events)
  const gaps = events.filter(({ what }) => what === 'gap').length
  return {
    violations: observed.flatMap((one) => violationsOf(sent, one)),
    counts: { delivered: events.length - gaps, gaps, revoked: observed.filter((one) => one.isRevoked).length },
  }
}
