/** Jobs that wait in one namespace, while the workers of their queue are in another. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { streamPermissionKey } from '../../../execution/codec.ts'
import { withUser } from '../../channels/world.ts'
import { replicas } from '../broadcast/replicas.ts'

const mismatch = expect.stringMatching(/^jobs wait in default\/mails.* the namespace shop do not see them/)

async function begin() {
  const world = await replicas(1)
  const mailsOf = (namespace, more = {}) => world.appOn('n1', { namespace, ...more }).queue('mails')
  return { world, mailsOf }
}

test('a worker that may see the jobs warns once, also of those that come later', async () => {
  const { world, mailsOf } = await begin()
  mailsOf('shop').work(() => undefined)
  await world.run(6_000)
  await world.answer(mailsOf('default', { logger: silentLogger }).add(1))
  await world.run(130_000)
  expect(world.warnings).toEqual([mismatch])
})

test.each([
  ['an earlier job', ({ mailsOf }) => mailsOf('shop').add(0, { delayMs: 1e9 })],
  [
    'an idle worker',
    ({ mailsOf }) =>
      mailsOf('shop', { logger: silentLogger })
        .work(() => undefined)
        .ready(),
  ],
  ['the user of a service', ({ world }) => world.node('n1').auth.userAdd('shop/worker', { password: 'x' })],
])('an app that adds jobs warns once if %s points to another namespace', async (_, leaveTrace) => {
  const { world, mailsOf } = await begin()
  await world.answer(leaveTrace({ world, mailsOf }))
  await world.answer(mailsOf('default').add(1))
  await world.run(6_000)
  expect(world.warnings).toEqual([mismatch])
  await world.run(70_000)
  expect(world.warnings).toHaveLength(1)
})

test('nobody warns of jobs that wait for a busy worker, for a retry, or for the only namespace', async () => {
  const { world, mailsOf } = await begin()
  mailsOf('busy').work(() => new Promise(() => undefined))
  mailsOf('retrying').work(() => Promise.reject(new Error('later')), { backoff: { initialMs: 600_000 } })
  const adding = ['busy', 'retrying'].map((name) => mailsOf(name).addMany([1, 2].map((data) => ({ data, key: 'k' }))))
  await world.answer(Promise.all([...adding, world.appOn('n1').queue('other').add(1)]))
  await world.run(70_000)
  expect(world.warnings.filter((line) => line.includes('jobs wait'))).toEqual([])
})

test('a worker that may not see other namespaces learns nothing of them', async () => {
  const { world, mailsOf } = await begin()
  const login = await withUser(world)
  const permission = { access: 'readwrite', key: streamPermissionKey('shop/mails') }
  await world.answer(world.node('n1').auth.roleGrantPermission('chat', permission))
  const cluster = await world.answer(world.client('worker').connect(login))
  await world.answer(
    mailsOf('shop', { cluster })
      .work(() => undefined)
      .ready(),
  )
  await world.answer(mailsOf('default', { logger: silentLogger }).add(1))
  await world.run(70_000)
  expect(world.warnings).toEqual([])
})
