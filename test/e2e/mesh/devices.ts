/** Tests processes that share a document without a cluster, and through a cluster that has no majority. */
import { join } from 'node:path'
import { fromLatin1, latin1 } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import { documentBounds, documentEventOf } from '../../../execution/format/document-codec.ts'
import { expect, freePorts, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { closeAll, waitForReplies, startDevice } from './device-control.ts'
import type { Device } from './device-control.ts'
import { proxyTo } from './proxy.ts'

export async function devices(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('three devices without a cluster')
  const ports = await freePorts(3)
  const ways = await Promise.all(ports.map(proxyTo))
  const addresses = ways.map(({ address }) => address)
  const start = async (at: number, endpoints: string[] = []): Promise<ReturnType<typeof startDevice>> => {
    const device = startDevice()
    await device.ask(['mesh', { listen: `127.0.0.1:${ports[at]}`, advertise: addresses[at], join: addresses }])
    await device.ask(['open', 'shed', { endpoints, storage: join(directory, `device${at}`) }])
    return device
  }
  let all = await Promise.all(ports.map((_, at) => start(at)))
  const words: string[] = []
  const type = async (some: readonly Device[]): Promise<void> => {
    for (const device of some) {
      const word = `<word${words.length}>`
      words.push(word)
      await device.ask(['type', word])
    }
  }
  const converge = async (): Promise<void> => {
    await waitForReplies(all, ['words'], words.toSorted().join(' '))
    await waitForReplies(all, ['text'], await all[0]?.ask(['text']))
  }

  await report.check('they converge after a partition', async () => {
    await type(all)
    await converge()
    for (const way of ways) way.set(true)
    await type(all)
    await sleep(1_000)
    const texts = await Promise.all(all.map((one) => one.ask<string>(['words'])))
    expect(
      texts.every((text) => text.split(' ').length === 4),
      `the partition leaks: ${texts.join('; ')}`,
    )
    for (const way of ways) way.set(false)
    await converge()
  })
  await report.check('they converge after a kill -9 of each', async () => {
    for (const [at, device] of all.entries()) {
      await device.kill()
      await type(all.filter((one) => one !== device))
      all[at] = await start(at)
      await type(all)
      await converge()
    }
    await waitForReplies(all, ['receipts'], 'local')
  })
  await report.check('they end by themselves after close', () => closeAll(all))

  await report.check(
    'they meet a cluster, whose log has each change once and no update without a new one',
    async () => {
      const { store } = await cluster.client()
      const [from, to] = documentBounds('shed')
      await using watch = store.watch({ start: fromLatin1(from), end: fromLatin1(to) })
      await watch.opened
      const log: Uint8Array[] = []
      void (async () => {
        for await (const { events } of watch) {
          for (const { type: kind, key, entry } of events) {
            if (entry && documentEventOf({ kind, key, entry, previous: undefined })?.type === 'merged')
              log.push(new Uint8Array(entry.value))
          }
        }
      })()
      all = await Promise.all(ports.map((_, at) => start(at, cluster.endpoints())))
      await type(all)
      await waitForReplies(all, ['receipts'], 'anchored')
      await converge()
      await using note = await store.doc('shed')
      await waitForReplies(all, ['text'], (await note.read()).text('body').toString())
      await closeAll(all)
      await note.change((doc) => doc.text('body').insert(0, '<last>')).anchored()
      await until('the watch to have the whole log', () => log.some((update) => latin1(update).includes('<last>')))
      const text = replay(log)
      const counts = words.map((word) => text.split(word).length - 1)
      expect(
        counts.every((count) => count === 1),
        `the changes are there ${counts.join(', ')} times`,
      )
      return `${words.length} changes`
    },
  )
}

/**
 * Applies the updates of a log and returns the text. Each update must add something. The log stores such an update
 * unmodified, so a change may appear twice if two devices sent it at the same time.
 */
function replay(log: readonly Uint8Array[]): string {
  const doc = new Doc({ replica: 1 })
  for (const [at, update] of log.entries()) {
    const { length } = doc.text('body')
    doc.apply(update)
    expect(doc.text('body').length > length, `update ${at + 1} of ${log.length} adds nothing`)
  }
  return doc.text('body').toString()
}

export async function minority(report: Report, cluster: Cluster): Promise<void> {
  report.section('two of three servers are stopped')
  const both = [startDevice(), startDevice()] as const
  const [ann, ben] = both
  const stopped = ['n1', 'n2']
  await report.check('two clients of the third see each other type', async () => {
    for (const one of both) await one.ask(['open', 'outage', { endpoints: cluster.endpoints() }])
    await Promise.all(stopped.map((name) => cluster.server(name).stop()))
    await ann.ask(['type', 'one'])
    await waitForReplies(both, ['text'], 'one ')
    await ben.ask(['type', 'two'])
    await waitForReplies(both, ['text'], 'two one ')
    await waitForReplies(both, ['receipts'], 'local')
  })
  await report.check('after the restart all receipts are anchored', async () => {
    for (const name of stopped) cluster.start(name)
    await waitForReplies(both, ['receipts'], 'anchored')
    await using note = await (await cluster.client()).store.doc('outage')
    await waitForReplies(both, ['text'], (await note.read()).text('body').toString())
  })
  await report.check('they end by themselves after close', () => closeAll(both))
}
