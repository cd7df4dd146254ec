/** A device with a folder gets SIGKILL while it rebases, keeps and resends. Each run lasts a few changes of the folder longer. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, watch } from 'node:fs'
import { join } from 'node:path'
import { connect } from '../../../src/client/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { proxyTo } from '../mesh/proxy.ts'

const device = `
  import { connect } from 'nitrostate'
  const [address, storage] = process.argv.slice(1)
  await connect({ endpoints: [address], storage, onWarning: ({ kept }) => kept?.resend() })`
const keys = Array.from({ length: 12 }, (_, at) => `killed/${at}`)

export async function killed(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('a device that is killed again and again')
  for (const isLost of [false, true]) {
    const name = isLost ? 'sends its documents to a new cluster once' : 'rebases its changes once'
    await report.check(name, async () =>
      report.note(`${await recover(mkdtempSync(join(directory, 'killed-')), isLost)} kills`),
    )
  }
}

async function recover(storage: string, isLost: boolean): Promise<number> {
  await using first = await openNode({ listen: '127.0.0.1:0' })
  await using second = await openNode({ listen: '127.0.0.1:0' })
  {
    const link = await proxyTo(Number(first.address.split(':')[1]))
    await using client = await connect({ endpoints: [link.address], followLeader: false, storage })
    const notes = await Promise.all(keys.map((key) => client.store.doc(key)))
    for (const note of notes) await note.change((doc) => doc.text('t').insert(0, 'online')).anchored()
    link.set(true)
    for (const note of notes) note.change((doc) => doc.text('t').insert(6, ' offline'))
  }
  const { store, address } = isLost ? second : first
  const notes = await Promise.all(keys.map((key) => store.doc(key)))
  for (const note of isLost ? [] : notes) {
    await note.change((doc) => doc.counter('views').add(1)).anchored()
    await store.forgetDoc(note.key)
  }
  const texts = (): string[] => notes.map((note) => note.text('t').toString())
  const isDone = (): boolean => texts().every((text) => text.includes('offline'))
  let kills = 0
  for (; !isDone(); kills++) {
    const child = spawn(process.execPath, ['--input-type=module', '-e', device, address, storage], { stdio: 'inherit' })
    const exit = once(child, 'exit')
    let left = 5 + 7 * kills
    const watcher = watch(storage, { recursive: true }, () => --left === 0 && child.kill('SIGKILL'))
    // A file may vanish before the watcher has looked at it.
    watcher.on('error', () => undefined)
    try {
      await until('the device is killed or done', () => child.killed || isDone(), { timeoutMs: 60_000 })
    } finally {
      watcher.close()
      child.kill('SIGKILL')
      await exit
    }
  }
  await using client = await connect({ endpoints: [address], storage })
  for (const key of keys) {
    const note = await client.store.doc(key)
    await until('nothing is pending', () => note.open === 0)
    const { t } = (await note.read()).value()
    expect(t === 'online offline', `${key} has "${t}"`)
  }
  expect(kills > 1, 'no run was interrupted')
  return kills
}
