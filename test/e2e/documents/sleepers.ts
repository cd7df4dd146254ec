/**
 * Tests devices that are offline for long: their changes must be merged when they reconnect, however the document has
 * changed meanwhile.
 */
import { join } from 'node:path'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions } from '../../../src/client/index.ts'
import { systemClock } from '../../../base/index.ts'
import { expect, freePorts, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { checkLostPermission } from './lost-permission.ts'

const names = ['n1', 'n2', 'n3']
const editors = 4
const edits = 10_000
const folds = 3
/** Changes that an editor makes before it waits for the log. */
const batchSize = 100
/** Long enough for a busy machine. */
const hangTimeoutMs = 120_000
const dayMs = 24 * 3_600_000

/** Folds by all servers since they were started. */
async function foldsOf(cluster: Cluster): Promise<number> {
  const counts = names.map(async (name) => {
    const metrics = await (await fetch(`http://${cluster.at(name).address}/metrics`)).text()
    return Number(/^nitrostate_documents_folds_total (\d+)$/m.exec(metrics)?.[1] ?? 0)
  })
  return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0)
}

/** Makes `count` edits, at positions after the first character. */
async function edit(client: Client, key: string, count: number): Promise<void> {
  await using note = await client.store.doc(key)
  const text = note.text('body')
  for (let made = 0; made < count;) {
    let receipt
    for (const end = Math.min(count, made + batchSize); made < end; made++) {
      const at = 1 + Math.floor(Math.random() * text.length)
      receipt = note.change((doc) => doc.text('body').insert(at, ` word-${made} `))
    }
    await receipt?.anchored()
  }
}

export async function sleepers(report: Report, cluster: Cluster, directory: string): Promise<void> {
  const endpoints = cluster.endpoints(names)
  const [nobody] = await freePorts(1)
  const client = await cluster.client(names)
  const clients: Client[] = []
  /** Starts a new client on the storage of the named device. */
  const device = async (name: string, isAway: boolean, ports?: ConnectOptions['ports']): Promise<Client> => {
    const there = isAway ? [`127.0.0.1:${nobody}`] : endpoints
    const started = await connect({ endpoints: there, storage: join(directory, name), ports })
    clients.push(started)
    return started
  }
  /** Resolves when all pending changes of a device are committed. Fails if one is rejected. */
  const settled = async (name: string, key: string): Promise<void> => {
    const back = await device(name, false)
    const note = await back.store.doc(key)
    const refused: string[] = []
    note.on('refused', ({ error }) => refused.push(String(error)))
    await until('the log has it', () => note.open === 0 || refused.length > 0, { timeoutMs: hangTimeoutMs })
    expect(refused.length === 0, () => `refused: ${refused.join()}`)
    await back.close()
  }

  report.section('devices that sleep')
  try {
    await report.check(
      `one sleeps through ${edits} edits, ${folds} folds and a restart, and its changes merge`,
      async () => {
        const first = await device('sleeper', false)
        const begun = await first.store.doc('story')
        await begun.change((doc) => doc.text('body').insert(0, '^$')).anchored()
        await first.close()
        const away = await device('sleeper', true)
        const note = await away.store.doc('story')
        expect(note.text('body').toString() === '^$', () => `the device has ${note.text('body').toString()}`)
        note.change((doc) => doc.text('body').insert(1, 'Once upon a time'))
        note.change((doc) => doc.text('body').delete(note.text('body').length - 1, 1))
        await away.close()

        const before = await foldsOf(cluster)
        for (let fold = 1; fold <= folds; fold++) {
          const work = Array.from({ length: editors }, () => edit(client, 'story', Math.ceil(edits / folds / editors)))
          await Promise.all(work)
          await until(`fold ${fold}`, async () => (await foldsOf(cluster)) >= before + fold, {
            timeoutMs: hangTimeoutMs,
          })
        }
        const others = (await client.store.doc('story')).text('body').toString()
        await Promise.all(names.map((name) => cluster.server(name).stop()))
        for (const name of names) cluster.start(name)
        await cluster.whole(names, hangTimeoutMs)
        await settled('sleeper', 'story')
        const text = (await (await client.store.doc('story')).read()).text('body').toString()
        const expected = `^Once upon a time${others.slice(1).replace('$', '')}`
        expect(
          text.length === expected.length && text.includes('Once upon a time'),
          () => `the text is ${text.slice(0, 99)}`,
        )
        const without = text.replace('Once upon a time', '')
        expect(without === others.replace('$', ''), 'the text of others is another one')
        return `${others.length} characters by others`
      },
    )

    await report.check('one that is behind the floor makes its changes again', async () => {
      const first = await device('old', false)
      const begun = await first.store.doc('forgotten')
      const fill = begun.change((doc) => {
        doc.text('body').insert(0, 'one two three')
        doc.register('state').set('open')
      })
      await fill.anchored()
      await first.close()
      const away = await device('old', true)
      const note = await away.store.doc('forgotten')
      note.change((doc) => doc.text('body').insert(8, 'and '))
      note.change((doc) => doc.register('state').set('mine'))
      note.change((doc) => doc.map('more').set('by', 'old'))
      await away.close()

      const changed = await client.store.doc('forgotten')
      const others = changed.change((doc) => {
        doc.text('body').delete(0, 4)
        doc.register('state').set('closed')
      })
      await others.anchored()
      await client.store.forgetDoc('forgotten', { timeoutMs: hangTimeoutMs })
      await settled('old', 'forgotten')
      const value = JSON.stringify((await changed.read()).value())
      const expected = JSON.stringify({ body: 'two and three', more: { by: 'old' }, state: 'closed' })
      expect(value === expected, () => `it is ${value}, not ${expected}`)
    })

    await report.check('one whose clock is a day ahead gets its changes in, and does not win for a day', async () => {
      const clock = { ...systemClock, wallMs: () => systemClock.wallMs() + dayMs }
      const note = await (await device('early', false, { clock })).store.doc('clocks')
      await note.change((doc) => doc.register('state').set('early')).anchored()
      const other = await client.store.doc('clocks')
      await until('the change is here', () => other.register('state').get() === 'early', { timeoutMs: hangTimeoutMs })
      const { revision } = await other.change((doc) => doc.register('state').set('late')).anchored()
      await note.reach(revision, { timeoutMs: hangTimeoutMs })
      const found = [note, other].map((one) => one.register('state').get()).join()
      expect(found === 'late,late', () => `it is ${found}`)
    })

    await report.check('one that may no longer write a document keeps its other changes', () =>
      checkLostPermission(directory),
    )
  } finally {
    await Promise.all(clients.map((one) => one.close()))
  }
}
