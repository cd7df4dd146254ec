/** The queues of a client whose server, of 0.5.0, takes no options of jobs yet. */
import { expect, test } from 'vitest'
import { ByteReader, NitroError } from '../../base/index.ts'
import * as codec from '../../execution/format/queue-codec.ts'
import { decodeTxnArgs } from '../../execution/format/txn-codec.ts'
import { hostOf } from '../../src/store/index.ts'
import { replicas } from '../service/broadcast/replicas.ts'

const addsJobOptions = (op) =>
  op.kind === 'txn'
    ? op.txn.success.some(addsJobOptions)
    : op.kind === 'queue' && codec.decode(codec.addArgs, op.args).options !== undefined

/** `holdBack` answers each command that has options of jobs. */
async function begin(holdBack: () => Promise<never>) {
  const world = await replicas(1)
  const client = await world.answer(world.client('producer').connect())
  const storeEngine = hostOf(client.store).engine
  const command = storeEngine.command.bind(storeEngine)
  storeEngine.command = (program, method, args, options) => {
    const hasOptions = method === 'txn' && addsJobOptions({ kind: 'txn', txn: decodeTxnArgs(new ByteReader(args)) })
    return hasOptions ? holdBack() : command(program, method, args, options)
  }
  const { engine } = client
  const [send, query] = [engine.command.bind(engine), engine.query.bind(engine)]
  engine.command = (program, method, args, options) =>
    method === 'change' ? holdBack() : send(program, method, args, options)
  engine.query = (program, method, args, options) =>
    method === 'status' && codec.decode(codec.statusArgs, args).wantsAll === true
      ? Promise.reject(new NitroError('MalformedFrame', ''))
      : query(program, method, args, options)
  return { world, queue: client.queue('q') }
}

const refuse = () => Promise.reject(new NitroError('UnknownProgram', ''))
const added = { value: { added: true } }

test('plain jobs are added beside one with a priority that is refused', async () => {
  const { world, queue } = await begin(refuse)
  const outcomes = Promise.allSettled([queue.add(1), queue.add(2, { priority: 1 }), queue.add(3)])
  expect(await world.answer(outcomes)).toMatchObject([added, { reason: { code: 'UnknownProgram' } }, added])
})

test('jobs with attempts that wait do not take every command from plain jobs', async () => {
  const { world, queue } = await begin(() => new Promise(() => {}))
  for (const data of [1, 2, 3])
    await expect(world.answer(queue.add(data, { attempts: 1, timeoutMs: 500 }))).rejects.toMatchObject({
      code: 'Timeout',
    })
  expect(await world.answer(queue.add(4, { timeoutMs: 500 }))).toMatchObject({ added: true })
})

test('a queue can be read, and resumed if it is not paused', async () => {
  const { world, queue } = await begin(refuse)
  await world.answer(queue.add(1))
  await expect(world.answer(queue.pause())).rejects.toMatchObject({ code: 'UnknownProgram' })
  await world.answer(queue.resume())
  expect(await world.answer(queue.status())).toMatchObject({ waiting: 1 })
})
