/**
 * Tests offline editing in a web page: it loses the network, reloads and continues, together with a second tab and a
 * Node program.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { connect } from '../../../src/client/index.ts'
import { consensusArgs, expect, freePorts, ServerProcess } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { open } from '../pages/browser.ts'
import { Relay } from '../trust/relay.ts'
import { Tabs } from './tabs/tabs.ts'

export async function browser(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('a device that is a web page')
  const [port = 0, passed = 0] = await freePorts(2)
  const direct = `127.0.0.1:${port}`
  // A client that is given a URL uses only that URL, so it cannot bypass the relay.
  const endpoint = `http://127.0.0.1:${passed}`
  const network = (): Promise<Relay> => Relay.start({ port: passed, target: port, record: join(directory, 'passed') })
  const [tabs, stranger] = await Promise.all([Tabs.serve(), Tabs.serve()])
  const server = new ServerProcess({
    logPath: join(directory, 'page-server.log'),
    args: [
      ...['--name', 'n1', '--data-dir', join(directory, 'page-data'), '--listen', direct],
      ...['--allow-origin', tabs.origin],
      ...consensusArgs(),
    ],
  })
  const ends: (() => void)[] = []
  try {
    await server.wrote(/ready/, 60_000)
    const relay = await network()
    ends.push(open(tabs.addressOf('first', endpoint), directory))
    await report.check('it writes, watches, locks and reads the status', async () => {
      const { used, error } = await tabs.order('first', { kind: 'use' })
      const isRight = used?.seen === 'blue' && used.token > 0 && used.leader === 'n1'
      expect(isRight, () => error ?? `it got ${JSON.stringify(used)}`)
    })

    await using client = await connect({ endpoints: [direct] })
    const note = await client.store.doc('page/note')
    const words = ['one', 'two', 'three', 'node']
    await report.check('it has its changes after a reload without a network', async () => {
      await tabs.order('first', { kind: 'type', text: 'one ' })
      await tabs.order('first', { kind: 'settle', words: ['one'] })
      await tabs.order('first', { kind: 'stored' })
      relay.stop()
      const before = await tabs.order('first', { kind: 'type', text: 'two ' })
      expect(before.text === 'one two ' && before.open === 1, () => `it has ${JSON.stringify(before)}`)
      await tabs.order('first', { kind: 'reload' })
      const after = await tabs.order('first', { kind: 'type', text: 'three ' })
      expect(after.text === 'one two three ' && after.open === 2, () => `it has ${JSON.stringify(after)}`)
      await note.change((doc) => doc.text('body').insert(0, 'node ')).anchored()
      expect(note.text('body').toString() === 'node one ', () => `the log has ${note.text('body').toString()}`)
    })

    await report.check('all is there when it connects, in a second tab and in Node, too', async () => {
      ends.push((await network()).stop)
      const { text } = await tabs.order('first', { kind: 'settle', words })
      expect(text === 'node one two three ', () => `the page has ${text}`)
      await tabs.order('first', { kind: 'open', address: tabs.addressOf('second', endpoint) })
      const second = await tabs.order('second', { kind: 'settle', words })
      expect(second.text === text, () => `the second tab has ${second.text}`)
      await tabs.order('second', { kind: 'type', text: 'four ' })
      const both = await tabs.order('first', { kind: 'settle', words: ['four'] })
      const log = (await note.read()).text('body').toString()
      expect(both.text === `${text}four ` && log === both.text, () => `${both.text} and ${log}`)
      return log.trim()
    })

    await report.check('a page of another origin gets 403', async () => {
      ends.push(open(stranger.addressOf('stranger', endpoint), directory))
      const { error = '' } = await stranger.answer('stranger')
      expect(error.includes('--allow-origin'), () => `it was told ${error}`)
      const asking = new WebSocket(`ws://${direct}/v1/link`, { origin: stranger.origin })
      const [, { statusCode }] = await once(asking, 'unexpected-response')
      expect(statusCode === 403, () => `it was answered with ${statusCode}`)
    })
  } finally {
    for (const end of ends) end()
    tabs.close()
    stranger.close()
    await server.stop()
  }
}
