/** The least permissions with which a client uses BullMQ, as the reference of programs gives them. */
import { once } from 'node:events'
import { Queue, QueueEvents, Worker } from 'bullmq'
import { expect, onTestFinished, test } from 'vitest'
import { fromLatin1 } from '../../base/index.ts'
import { bullmqProgramName, programPermissionKey } from '../../execution/index.ts'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import { connect } from '../../src/client/index.ts'
import { World } from '../node/world.ts'

test('a client that may write the program and read its prefix makes the first use, works and hears events', async () => {
  const world = new World()
  const [node] = await world.form('a')
  onTestFinished(() => node.close().then(() => world.stop()))
  const { auth } = node
  await auth.roleAdd('app')
  for (const user of ['root', 'app']) {
    await auth.userAdd(user, { password: user })
    await auth.userGrantRole(user, user)
  }
  await auth.roleGrantPermission('app', { key: fromLatin1(programPermissionKey(bullmqProgramName)), access: 'write' })
  await auth.roleGrantPermission('app', { key: 'nitro/bullmq/', rangeEnd: 'nitro/bullmq0', access: 'read' })
  await auth.enable()
  await using client = await connect({ endpoints: ['a:1'], user: 'app', password: 'app', ports: world.clientPorts })
  const [options, backend] = [{ connection: {} }, bullmqBackend(client)]
  const queue = new Queue('mails', options, backend)
  const events = new QueueEvents('mails', { ...options, lastEventId: '0' }, backend)
  const completed = once(events, 'completed')
  expect(await queue.getWaitingCount()).toBe(0)
  const worker = new Worker('mails', async () => 'sent', options, backend)
  await queue.add('welcome', null)
  expect((await completed)[0]).toMatchObject({ returnvalue: 'sent' })
  for (const one of [worker, events, queue]) await one.close()
})
