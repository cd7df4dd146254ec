/** Readers of all keys beside a BullMQ that is so busy that its short history ends under them. */
import { expect, test, vi } from 'vitest'
import { bullmqKeyPrefix, bullmqProgramName } from '../../execution/index.ts'
import { timeOf } from '../../src/store/index.ts'
import { pause } from '../../src/waiting/index.ts'
import { openRevertNode } from '../cli/revert-node.ts'

async function openBusy() {
  const on = await openRevertNode({ limits: { rangeRecords: 4 } })
  const { node, store } = on
  await node.admin.configure({ historyBytes: 64_000 })
  await on.fill({ a: '1', b: '1', c: '1', d: '1', e: '1', y: '1', z: '1' })
  const call = (operation: string, args: object) =>
    node.programs.call(bullmqProgramName, 'add', JSON.stringify([[operation, 'bull:q', 0, args]]))
  await call('add', { name: '"job"', data: '{}', opts: '{}', timestamp: 0 })
  /** Changes the job until the revision from before can no longer be read. */
  async function outrun() {
    const revision = await on.revision()
    const isReadable = () => store.range({ prefix: bullmqKeyPrefix, revision, countOnly: true }).catch(() => false)
    while (await isReadable()) {
      await call('setData', { id: '1', data: JSON.stringify('x'.repeat(2000)) })
      await pause(timeOf(store).scheduler, 600)
    }
  }
  return { ...on, outrun }
}

test('an export leaves the queues out, shows one revision, and can be imported again', async () => {
  const { node, store, run, outrun } = await openBusy()
  async function* entries(options) {
    await store.put('z', 'later')
    await outrun()
    yield* store.entries(options)
  }

  const dump = await run('export', { node: { ...node, store: { entries, range: store.range.bind(store) } } } as never)
  expect(dump.out).toBe(
    'abcdeyz'
      .split('')
      .map((key) => `{"key":"${key}","value":"1"}\n`)
      .join(''),
  )
  expect(dump.err).toContain('Leaving out the queues of BullMQ')
  expect((await run('import', { input: dump.out })).code).toBe(0)
  expect((await run(`export ${bullmqKeyPrefix}`)).out).toContain('bull:q')
})

test('a revert of all keys puts the others back, and leaves the queues as they are', async () => {
  const { store, revert, revision, contents, outrun } = await openBusy()
  const before = await revision()
  await Promise.all([store.delete('a'), store.put('z', 'wrong')])
  await outrun()
  const now = await contents()

  expect(await revert(`--all --rev ${before} --delete-new`)).toMatchObject({ code: 0 })
  expect(await contents()).toEqual({ ...now, a: '1', z: '1' })
})

test('follow gives the state of one revision, although every page outlasts the history', async () => {
  const { store, outrun } = await openBusy()
  const page = store['page'].bind(store)
  let pages = 0
  vi.spyOn(store as never, 'page').mockImplementation((async (request, options) => {
    const read = await page(request, options)
    if (request.countOnly || request.keysOnly || !read.more) return read
    if (++pages > 20) throw new Error('it reads for ever')
    await Promise.all([store.put('a', `${pages}`), store.delete(`b${pages - 1}`), store.put(`b${pages}`, '')])
    await outrun()
    return read
  }) as never)

  const { value: state } = await store.follow()[Symbol.asyncIterator]().next()
  vi.restoreAllMocks()
  const textsOf = ({ entries }) => entries.map((entry) => [entry.keyText(), entry.text(), entry.modRevision])
  expect(textsOf(state)).toEqual(textsOf(await store.range({ revision: state.revision })))
})
