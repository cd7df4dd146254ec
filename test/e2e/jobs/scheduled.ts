/** Instances of release 0.3.0 and of this build share a scheduled job, on a node of either, as a user with one prefix. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as current from '../../../src/index.ts'
import { packedReleases } from '../../compat/builds.ts'
import { unpacked } from '../../sim/run/older.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

const everyMs = 300
const namespace = 'shop'

export async function scheduled(report: Report, _cluster, _directory, isShort: boolean): Promise<void> {
  if (isShort) return
  const [release] = process.env['NITROSTATE_RELEASES'] ? packedReleases('0.3.0') : []
  report.section(
    `a scheduled job with release 0.3.0${release === undefined ? ': left out without NITROSTATE_RELEASES' : ''}`,
  )
  if (release === undefined) return
  const released = await import(pathToFileURL(join(unpacked(release), 'dist/src/index.js')).href)
  for (const [name, server] of [
    ['0.3.0', released],
    ['this build', current],
  ]) {
    await using node = await server.openNode({ listen: '127.0.0.1:0' })
    await node.ready()
    const login = { endpoints: [node.address], ...(await addUser(node.auth)) }
    await using older = await released.connect(login)
    await using newer = await current.connect(login)
    await report.check(`on a node of ${name}, it is upgraded and rolled back, and no time runs twice`, () =>
      takeTurns([older, newer, older, newer], newer),
    )
    await report.check(`on a node of ${name}, its record is listed and removed`, async () => {
      await using root = await current.connect({ ...login, user: 'root' })
      const found = [...(await root.sync.jobs()), ...(await newer.sync.jobs({ namespace, prefix: 'report' }))]
      expect(found.length === 2 && found.every((job) => job.lastRun?.outcome === 'succeeded'), JSON.stringify(found))
      expect(await newer.sync.removeJob('report', { namespace }), 'there was no record')
      expect((await root.sync.jobs()).length === 0, 'the record is still there')
    })
  }
}

async function addUser(auth) {
  const password = 'a long password'
  for (const name of ['root', 'shop']) {
    await auth.userAdd(name, { password })
    await auth.roleAdd(name)
    await auth.userGrantRole(name, name)
  }
  await auth.roleGrantPermission('shop', { access: 'readwrite', key: 'shop/', rangeEnd: 'shop0' })
  await auth.enable()
  return { user: 'shop', password }
}

async function takeTurns(clients, observer): Promise<void> {
  const [runs, errors] = [[], []]
  let previous
  for (const [turn, { sync }] of clients.entries()) {
    // With `missed: 'run'`, an instance that misread the record would repeat a time.
    const options = { name: 'report', namespace, everyMs, missed: 'run', onError: (error) => errors.push(error) }
    const job = sync.once(options, ({ scheduledMs }) => runs.push({ turn, scheduledMs }))
    if (previous !== undefined)
      await until('it waits', async () => (await observer.sync.jobs({ namespace }))[0]?.waiting === 1)
    await previous?.stop()
    await until('it has run three times', () => runs.filter((run) => run.turn === turn).length >= 3)
    previous = job
  }
  await previous.stop()
  expect(
    runs.every((run, at) => at === 0 || run.scheduledMs > runs[at - 1].scheduledMs),
    JSON.stringify(runs),
  )
  expect(errors.length === 0, errors.join('; '))
}
