/** Tests a device that loses its permission for one document while it is offline. */
import { join } from 'node:path'
import { connect } from '../../../src/client/index.ts'
import { consensusArgs, expect, freePorts, ServerProcess, until } from '../harness/index.ts'

const ada = { user: 'ada', password: 'ada' }
const hangTimeoutMs = 60_000

export async function checkLostPermission(directory: string): Promise<string> {
  const [port, nobody] = await freePorts(2)
  const endpoints = [`127.0.0.1:${port}`]
  const server = new ServerProcess({
    logPath: join(directory, 'withheld.log'),
    args: [
      ...['--name', 'n1', '--data-dir', join(directory, 'withheld'), '--listen', endpoints[0] ?? ''],
      ...consensusArgs(),
    ],
  })
  await server.wrote(/ready/, hangTimeoutMs)
  const storage = join(directory, 'ada')
  const keys = ['notes/a', 'notes/b']
  try {
    await using open = await connect({ endpoints })
    const { auth } = open
    await auth.userAdd('root', { password: 'root' })
    await auth.userGrantRole('root', 'root')
    await auth.userAdd(ada.user, { password: ada.password })
    await auth.roleAdd('writer')
    await auth.userGrantRole(ada.user, 'writer')
    for (const key of keys) await auth.roleGrantPermission('writer', { access: 'readwrite', key })
    await auth.enable()
    await using root = await connect({ endpoints, user: 'root', password: 'root' })

    const first = await connect({ endpoints, storage, ...ada })
    for (const key of keys) await (await first.store.doc(key)).change((doc) => doc.counter('edits').add(1)).anchored()
    await first.close()
    const away = await connect({ endpoints: [`127.0.0.1:${nobody}`], storage, ...ada })
    for (const key of keys) (await away.store.doc(key)).change((doc) => doc.counter('edits').add(10))
    await away.close()
    await root.auth.roleGrantPermission('writer', { access: 'read', key: 'notes/a' })

    await using back = await connect({ endpoints, storage, ...ada })
    const a = await back.store.doc('notes/a')
    let told = ''
    let mine = 0n
    a.on('refused', ({ error, copy }) => {
      told = String(error)
      mine = copy.counter('edits').value
    })
    const b = await back.store.doc('notes/b')
    await until('one is refused', () => told !== '', { timeoutMs: hangTimeoutMs })
    await until('the log has the other', () => b.open === 0, { timeoutMs: hangTimeoutMs })
    const found = await Promise.all(keys.map(async (key) => (await root.store.doc(key)).counter('edits').value))
    expect(found.join() === '1,11', () => `the counts are ${found.join()}`)
    expect(told.includes('may write') && mine === 11n, () => `it was told ${told}, with ${String(mine)}`)
    expect(a.counter('edits').value === 1n, () => `the device shows ${a.counter('edits').value}`)
    return told
  } finally {
    await server.stop()
  }
}
