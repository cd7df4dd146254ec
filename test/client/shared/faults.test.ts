/** Many users on one connection to a simulated cluster whose members crash, pause and are cut off, while users and roles change. */
import { expect, test } from 'vitest'
import { text, utf8 } from '../../../base/index.ts'
import { SharedClient } from '../../../src/client/shared/shared-client.ts'
import type { Node } from '../../../src/node/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

type Step = (name: string) => void

const users = ['ann', 'ben', 'çem']
/** With seed 41, a read loses its connection and then runs into a role change. */
const seeds = [1, 2, 41]

test.each(seeds)(
  'each edit is made once and in order, and nobody gets at the document of another: seed %i',
  async (seed) => {
    const three = cluster(3, { seed })
    three.startAll()
    expect(await three.until(() => three.converged(), 10_000)).toBe(true)
    const leader = () => three.node(three.leader() ?? '') as Node
    const tokens = await three.answer(makeUsers(leader().auth))
    const endpoints = three.names.map((name) => three.node(name)?.address ?? '')
    const { ports } = three.mortalClient('gateway', [], { followLeader: true })
    const shared = new SharedClient({ endpoints: () => endpoints, ports, timeoutMs: 60_000 })
    const wrong: unknown[] = []
    let isOver = false

    const edit = async (user: string, at: number) => {
      const login = shared.logIn({ token: tokens[at] }, (error) => isOver || wrong.push(error))
      const [own, other] = [login.updates(user), login.updates(users.at(at - 1) ?? '')]
      const [made, heard]: [string[], string[]] = [[], []]
      own
        .follow(({ updates }) => heard.push(...updates.map(({ bytes }) => text(bytes))))
        .catch((error) => wrong.push(error))
      for (;;) {
        if (isOver) return { made, heard }
        made.push(`${user} ${made.length}`)
        // Logins come and go meanwhile, with the same user and the same session.
        const passing = shared.logIn({ token: tokens[at] }, () => undefined)
        const log = made.length % 2 === 0 ? own : passing.updates(user)
        const ends = await Promise.allSettled([
          log.append(utf8(made.at(-1) ?? '')),
          own.read(),
          other.read(),
          other.append(utf8('foreign')),
        ])
        passing.close()
        const codes = ends.map((end) => (end.status === 'rejected' ? end.reason.code : 'ok')).join()
        if (codes !== 'ok,ok,PermissionDenied,PermissionDenied') wrong.push(codes)
        await new Promise<void>((resolve) => ports.scheduler.after(ports.random.u32() % 200, resolve))
      }
    }
    const editing = Promise.all(users.map(edit))

    const faults: [Step, Step][] = [
      [(name) => three.crash(name), (name) => three.start(name)],
      [(name) => three.pause(name), (name) => three.resume(name)],
      [(name) => three.isolate(name, 'blackhole'), () => three.heal()],
      [(name) => three.stop(name), (name) => three.start(name)],
    ]
    for (const [round, [harm, mend]] of faults.entries()) {
      await three.clock.advance(300 + (ports.random.u32() % 300))
      await three.answer(leader().auth.roleAdd(`role${round}`))
      await three.clock.advance(ports.random.u32() % 100)
      const name = three.leader() ?? ''
      harm(name)
      await three.clock.advance(4_000)
      mend(name)
      expect(await three.until(() => three.converged(), 30_000)).toBe(true)
    }
    isOver = true
    const results = await three.answer(editing)
    await three.clock.advance(2_000)
    expect(wrong).toEqual([])
    for (const { made, heard } of results) {
      expect(made.length).toBeGreaterThan(20)
      expect(heard).toEqual(made)
    }
  },
)

async function makeUsers(auth: Node['auth']) {
  for (const name of ['root', ...users]) await auth.userAdd(name, { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  for (const name of users) {
    await auth.roleAdd(name)
    await auth.roleGrantPermission(name, { access: 'readwrite', key: name })
    await auth.userGrantRole(name, name)
  }
  await auth.enable()
  return Promise.all(users.map(async (name) => (await auth.authenticate(name, 'secret')).token))
}
