/** The library and the command line of release 0.2.0 are clients of a cluster that comes to require signatures. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as current from '../../../src/index.ts'
import { installed, packedRelease } from '../../compat/builds.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { Machine } from '../trust/machine.ts'
import { HostileCluster, honest } from './hostile-cluster.ts'

export async function releases(report: Report, directory: string): Promise<void> {
  report.section('clients of release 0.2.0')
  const released = await installed(join(directory, 'released'), packedRelease('0.2.0'), [])
  const library: typeof current = await import(pathToFileURL(join(released.path, 'dist/src/index.js')).href)
  await using hostile = await HostileCluster.start({ directory })
  const laptop = new Machine(directory, 'laptop', released.main)
  const endpoints = hostile.cluster.endpoints(honest)
  const connect = () => library.connect({ endpoints, identity: laptop.identityFile, timeoutMs: hangTimeoutMs })

  await report.check('its command line redeems an invite of this build, writes and reads', async () => {
    await laptop.ok(['login', await hostile.admin.invite('invite --user old --role app')])
    await laptop.ok('put app/line 1')
    expect((await laptop.ok('get app/line')).includes('1'), 'it does not read what it has written')
  })
  await using open = await connect()
  const verifying = await hostile.connect(honest, { identity: await hostile.identity('ada'), verify: true })
  await report.check('its library writes, and shares keys and locks with a client that verifies', async () => {
    await open.store.put('app/shared', 'old')
    expect((await verifying.store.get('app/shared'))?.text() === 'old', 'the other client misses the write')
    await open.sync.withLock('app/lock', async () => {
      expect((await verifying.sync.tryLock('app/lock')) === undefined, 'the lock has two holders')
    })
  })

  await hostile.requireSignatures()
  await report.check('once signatures are required, a client that was open gets a clear error', () =>
    expectClearError(open.store.put('app/shared', 'refused')),
  )
  await report.check('so does a new client', async () => {
    await using client = await connect()
    await expectClearError(client.sync.lock('app/lock'))
    return await expectClearError(client.store.put('app/shared', 'refused'))
  })
  await report.check('so does its command line', async () => {
    const said = await laptop.refused('PermissionDenied', 'put app/line 2')
    expect(/requires signatures/.test(said) && !said.includes('grant-role'), `it misleads: ${said}`)
    return said.trim().replaceAll('\n', ' ')
  })
  await report.check('they still read, and have changed nothing', async () => {
    const values = await Promise.all(['app/line', 'app/shared'].map(async (key) => (await open.store.get(key))?.text()))
    expect(values.join() === '1,old', `the values are ${values.join()}`)
  })
}

/** The error is of another copy of the library, so it is no instance of this build's class. */
async function expectClearError(request: Promise<unknown>): Promise<string> {
  const error = await request.then(
    () => undefined,
    (thrown: current.NitroError) => thrown,
  )
  expect(error !== undefined, 'it was not refused')
  const said = `${error.code}: ${error.message}`
  expect(
    error.code === 'PermissionDenied' && /requires signatures/.test(error.message),
    `it does not name the cause: ${said}`,
  )
  expect(!error.retryable, `it invites a retry: ${said}`)
  return said
}
