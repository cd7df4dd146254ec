/** 100 users sign up at once, with scrypt at the shop's own cost, which fills the thread pool of every replica. */
import { type Report, expect, until } from '../harness/index.ts'
import { Balancer } from './balancer.ts'
import { Deployment } from './deployment.ts'

const users = 100
/** The sign-ups take several times as long, so each lock has to be renewed meanwhile. */
const ttlMs = 5_000

export async function signups(report: Report, directory: string): Promise<void> {
  await using shop = await Deployment.start(directory, {})
  await using first = await shop.connect(0)
  await using second = await shop.connect(1)
  await using third = await shop.connect(2)
  const clients = [first, second, third]
  const statuses = () => Promise.all(clients.map(({ admin }) => admin.status()))
  const leaders = async () => (await statuses()).map(({ leader, term }) => `${leader} in term ${term}`).join(', ')
  await until('all replicas vote', async () =>
    (await statuses()).every(({ role }) => role === 'leader' || role === 'follower'),
  )
  const locks = await Promise.all(clients.map(({ sync }, at) => sync.lock(`held at replica ${at}`, { ttlMs })))
  const [leadersBefore, linesBefore] = [await leaders(), new Set(shop.log)]

  await report.check(`${users} users sign up at once`, async () => {
    const balancer = new Balancer(shop)
    const answers = await Promise.all(
      Array.from({ length: users }, (_, at) => {
        const form = { email: `user${at}@example.com`, name: `User ${at}`, password: `password ${at}` }
        return balancer.send({ path: '/signup', from: balancer.newAddress(), form, timeoutMs: 300_000 })
      }),
    )
    const failed = answers.filter(({ status }) => status !== 303)
    expect(failed.length === 0, () => `${failed.length} sign-ups have failed, the first with ${failed[0].status}`)
    const accounts = await shop.valuesOf<{ cost: number }>('accounts/')
    const count = [...accounts.values()].filter(({ cost }) => cost >= 2 ** 17).length
    expect(count === users, `${count} accounts have a hash of the full cost`)
  })
  await report.check('no lock is lost', () => {
    expect(
      locks.every(({ signal }) => !signal.aborted),
      `the locks are ${locks.map(({ state }) => state).join(', ')}`,
    )
  })
  await report.check('the leader has stayed', async () => {
    const now = await leaders()
    expect(now === leadersBefore, `before: ${leadersBefore}; now: ${now}`)
  })
  await report.check('no replica has blamed its disk, or logged an error', () => {
    const stalls = shop.log.filter((line) => !linesBefore.has(line) && line.includes('the disk is stalled'))
    expect(stalls.length === 0, stalls.join('\n'))
    shop.expectNoErrors()
  })
}
