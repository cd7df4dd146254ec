/**
 * Tests that a draw (random beacon value) stays the same on three servers through crashes, damage, member replacement
 * and a restore from backup.
 */
import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, expect, isBft, nitrostate, until } from '../harness/index.ts'
import type { Report, ScenarioContext } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'
import { waitForHolders, expectUnavailable, commandOutput, firstKey, sameOnAll, runCommand } from './assertions.ts'
import type { PrintedDraw } from './assertions.ts'
import { checkVerification } from './verifying.ts'

const founders = ['n1', 'n2', 'n3']
const threadLine = 'a thread was started'
const exitLine = 'a thread has ended'
const logThreads = `process.on('worker', (worker) => { console.error('${threadLine}'); worker.on('exit', () => console.error('${exitLine}')) })`

const sharesOf = (cluster: Cluster, name: string): string => join(cluster.at(name).dataDir, 'shares')

export async function three(context: ScenarioContext): Promise<void> {
  const { report, directory } = context
  report.section('three servers')
  const cluster = await Cluster.make({ directory, founders })
  try {
    const first = await firstDraw(report, cluster)
    await checkVerification(context, first.key, first)
    await crashes(report, cluster, first)
    await replacements(report, cluster, first)
    const backup = join(directory, 'backup.snap')
    await commandOutput(cluster, `snapshot save ${backup}`)
    await cluster.close()
    await restored(report, join(directory, 'restored'), backup, first)
  } finally {
    await cluster.close()
  }
}

async function firstDraw(report: Report, cluster: Cluster): Promise<PrintedDraw> {
  const environment = { NODE_OPTIONS: `--import="data:text/javascript,${encodeURIComponent(logThreads)}"` }
  for (const name of founders) cluster.start(name, { environment })
  await cluster.whole(founders)
  const count = (name: string, line: string): number => cluster.server(name).stderr.split(line).length - 1
  const threads = (): string => founders.map((name) => count(name, threadLine) - count(name, exitLine)).join()

  await report.check('before the first draw there is no thread, no file, and no word in status', async () => {
    await commandOutput(cluster, 'put greeting hello')
    const { out, err } = await runCommand(cluster, 'status -o json')
    expect(!/draw/.test(out + err), out + err)
    expect(threads() === '0,0,0', `threads: ${threads()}`)
    expect(!founders.some((name) => existsSync(sharesOf(cluster, name))), 'there is a file shares')
  })
  let value = ''
  const key = await firstKey(cluster)
  await report.check('every member gives the same value for one name', async () => {
    value = await sameOnAll(cluster, key, 'lottery/7')
    expect((await commandOutput(cluster, 'draw lottery/7')) === value, 'the command prints another value')
    expect((await sameOnAll(cluster, key, 'lottery/8')) !== value, 'another name has the same value')
    return `${value.slice(0, 16)}…`
  })
  await report.check('then each has one thread, and a file shares of mode 0600', async () => {
    await waitForHolders(cluster, cluster.founders)
    await until('the threads that dealt the key have ended', () => threads() === '1,1,1', { why: threads })
    const modes = founders.map((name) => (statSync(sharesOf(cluster, name)).mode & 0o777).toString(8)).join()
    expect(modes === '600,600,600', `modes: ${modes}`)
  })
  return { ...(JSON.parse(await commandOutput(cluster, 'draw lottery/7 -o json')) as PrintedDraw), key }
}

/**
 * Checks that the first draw is unchanged on all running servers, that the key is unchanged, and that a new draw
 * verifies under it.
 */
async function expectUnchanged(cluster: Cluster, { name, value, key }: PrintedDraw, newName: string): Promise<void> {
  expect((await sameOnAll(cluster, key, name)) === value, `${name} has another value`)
  expect((await (await cluster.client(cluster.running)).draws.key()) === key, 'the key has changed')
  await sameOnAll(cluster, key, newName)
}

async function crashes(report: Report, cluster: Cluster, first: PrintedDraw): Promise<void> {
  await report.check('after kill -9 of all, value and key are the same', async () => {
    await Promise.all(founders.map((name) => cluster.server(name).kill()))
    await cluster.startWhole(founders)
    await expectUnchanged(cluster, first, 'after/kill')
  })
  await report.check('with one of three stopped, draws go on', async () => {
    await cluster.server('n3').stop()
    await expectUnchanged(cluster, first, 'one/stopped')
  })
  await report.check('with two stopped, they say Unavailable', async () => {
    await cluster.server('n2').stop()
    await expectUnavailable(cluster, 'two/stopped', /majority of members/)
  })
  await report.check('a damaged file costs its member the share until the next dealing, and nothing else', async () => {
    const bytes = readFileSync(sharesOf(cluster, 'n3'))
    const damaged = bytes.map((byte, at) => (at === bytes.length - 10 ? byte ^ 1 : byte))
    writeFileSync(sharesOf(cluster, 'n3'), damaged)
    for (const name of ['n2', 'n3']) cluster.start(name)
    await cluster.whole(founders)
    await cluster.server('n3').wrote(/the file shares is damaged/)
    await expectUnchanged(cluster, first, 'two/stopped')
    await waitForHolders(cluster, cluster.founders)
    // Without n1, nothing is signed unless the new share of n3 is right.
    await cluster.server('n1').stop()
    await expectUnchanged(cluster, first, 'after/damage')
    cluster.start('n1')
    await cluster.whole(founders)
  })
}

async function replacements(report: Report, cluster: Cluster, first: PrintedDraw): Promise<void> {
  for (const name of cluster.founders) {
    // On BFT the successor must run before the change, and it takes the old address.
    const isKilled = name === 'n2' || isBft()
    await report.check(
      `so they are after ${name} was ${isKilled ? 'killed and ' : ''}replaced by a new one`,
      async () => {
        const others = founders.filter((one) => one !== name)
        if (isKilled) await cluster.server(name).kill()
        if (!isBft()) await (await cluster.client(others)).admin.replaceMember(name)
        await cluster.server(name).end()
        cluster.wipe(name)
        cluster.start(name, { join: others })
        if (isBft()) await cluster.changeMembers('replace', [name])
        else await cluster.voter(name, others)
        await waitForHolders(cluster, cluster.founders)
        await expectUnchanged(cluster, first, `after/${name}`)
      },
    )
  }
  await report.check('the states of the new members agree', () => cluster.hashesAgree(founders))
}

async function restored(report: Report, directory: string, backup: string, first: PrintedDraw): Promise<void> {
  const cluster = await Cluster.make({ directory, founders })
  try {
    await report.check('a restored backup has no shares, and gives the same value on every member', async () => {
      const verified = await nitrostate(['snapshot', 'verify', backup])
      expect(verified.code === 0, verified.err)
      const shared = firstRevisionFlags()
      for (const name of cluster.founders) {
        const { address, dataDir } = cluster.at(name)
        const place = ['--name', name, '--data-dir', dataDir, '--listen', address, '--peers', cluster.peers]
        const { code, err } = await nitrostate(['snapshot', 'restore', backup, ...place, ...shared])
        expect(code === 0 && !readdirSync(cluster.at(name).dataDir).includes('shares'), err)
      }
      await cluster.startWhole(founders)
      expect((await sameOnAll(cluster, first.key, first.name)) === first.value, 'it has another value')
    })
    await report.check('it draws new names with a new key, and exports no key of draws', async () => {
      const key = await firstKey(cluster)
      expect(key !== first.key, 'it has the old key')
      await sameOnAll(cluster, key, 'after/restore')
      const exported = await commandOutput(cluster, 'export')
      expect(exported === '{"key":"greeting","value":"hello"}', exported)
    })
  } finally {
    await cluster.close()
  }
}
