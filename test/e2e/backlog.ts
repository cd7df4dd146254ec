/**
 * Three real servers reach their quotas with 50,000 jobs of a queue that is written as a stored procedure, and work them
 * off while the leader is killed. A caller then abuses the allowance. Above their quotas, members restart, take the state
 * of a peer, and are restored from a backup.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Client } from '../../src/client/index.ts'
import { Cluster, expect, expectRefusal, main, nitrostate, root } from './harness/index.ts'
import { firstRevisionFlags } from './harness/restoring.ts'

const names = ['n1', 'n2', 'n3']
const jobs = 50_000
const batch = 100
const allowanceBytes = 16 << 20

const queueProgram = `
import { defineProgram, mayExceedQuota } from ${JSON.stringify(pathToFileURL(join(root, 'dist/src/index.js')))}

const text = new TextDecoder()

export default [defineProgram({
  name: 'jobs',
  version: 1,
  methods: {
    add(tx, ids) {
      for (const id of ids) tx.put('waiting/' + id, 'the data of ' + id)
    },
    take: mayExceedQuota((tx, count) => {
      const ids = []
      while (ids.length < count) {
        const [job] = tx.range({ start: 'waiting/', end: 'waiting0', limit: 1 })
        if (job === undefined) break
        const id = text.decode(job.key).slice('waiting/'.length)
        tx.delete(job.key)
        tx.put('active/' + id, text.decode(job.value) + ', taken at ' + tx.wallTime)
        ids.push(id)
      }
      return ids
    }),
    finish: mayExceedQuota((tx, results) => {
      for (const [id, result] of results) {
        tx.put('done/' + id, tx.get('active/' + id) ?? '')
        tx.put('result/' + id, result)
        tx.delete('active/' + id)
      }
    }),
  },
})]
`

const spaceOf = async ({ admin }: Client) => (await admin.status()).space
const countOf = async ({ store }: Client, prefix: string) => (await store.range({ prefix, countOnly: true })).count
const finish = ({ programs }: Client, id: string, bytes: number) =>
  programs.call('jobs', 'finish', [[id, 'x'.repeat(bytes)]])

async function expectFull(client: Client): Promise<void> {
  await expectRefusal(client.programs.call('jobs', 'add', ['late']), 'NoSpace', /quota/)
  await expectRefusal(client.store.put('other', ''), 'NoSpace', /quota/)
}

async function workOff(client: Client, taken: string[], onHalf: () => Promise<void>): Promise<void> {
  for (;;) {
    const ids = (await client.programs.call('jobs', 'take', batch)) as string[]
    if (ids.length === 0) return
    if (taken.push(...ids) === jobs / 2) await onHalf()
    const results = ids.map((id) => [id, JSON.stringify({ id, status: 'sent' })])
    await client.programs.call('jobs', 'finish', results)
  }
}

/** Stores ever smaller results until not even one byte more fits. */
async function abuse(client: Client): Promise<void> {
  let count = 0
  const fits = (call: Promise<unknown>): Promise<boolean> =>
    call.then(
      () => true,
      (error) => (error.code === 'NoSpace' ? false : Promise.reject(error)),
    )
  await finish(client, 'growing', 0)
  while (await fits(finish(client, `large${count++}`, 500_000))) expect(count < 100, 'the caller is never refused')
  for (let [bytes, step] = [0, 1 << 19]; step >= 1; step /= 2)
    if (await fits(finish(client, 'growing', bytes + step))) bytes += step
}

await main('backlog', async ({ report, directory }) => {
  const [programs, backup] = [join(directory, 'programs.mjs'), join(directory, 'backup')]
  writeFileSync(programs, queueProgram)
  const options = { founders: names, args: ['--programs', programs] }
  const cluster = await Cluster.make({ directory, ...options })
  try {
    await cluster.startWhole(names)
    const client = await cluster.client(names, 60_000)
    await report.check(`${jobs} jobs use up both quotas`, async () => {
      const ids = Array.from({ length: jobs }, (_, at) => String(at).padStart(6, '0'))
      for (let at = 0; at < jobs; at += 1_000) await client.programs.call('jobs', 'add', ids.slice(at, at + 1_000))
      const { bytes, keys } = await spaceOf(client)
      await client.admin.configure({ quotaBytes: bytes, quotaKeys: keys })
      await expectFull(client)
      return `${bytes} bytes in ${keys} keys`
    })
    await (await client.sync.lock('before')).unlock()
    await report.check('four workers finish each job once, across a killed leader', async () => {
      const taken: string[] = []
      const restartLeader = async (): Promise<void> => {
        const leader = await cluster.whole(names)
        await cluster.server(leader).kill()
        cluster.start(leader)
      }
      await Promise.all(Array.from({ length: 4 }, () => workOff(client, taken, restartLeader)))
      const counts = await Promise.all(['waiting/', 'active/', 'done/', 'result/'].map((one) => countOf(client, one)))
      expect(counts.join() === `0,0,${jobs},${jobs}`, `waiting, active, done and results: ${counts.join(', ')}`)
      expect(taken.length === jobs && new Set(taken).size === jobs, `${taken.length} jobs were taken`)
      await expectFull(client)
      const { bytes, keys } = await spaceOf(client)
      return `${bytes} bytes in ${keys} keys`
    })
    await report.check('a caller that abuses the allowance is refused 16 MiB above the quota', async () => {
      await abuse(client)
      const { bytes, quotaBytes } = await spaceOf(client)
      // The lease of the lock may have ended meanwhile.
      const left = quotaBytes + allowanceBytes - bytes
      expect(left >= 0 && left <= 64, `${bytes} bytes under a quota of ${quotaBytes}`)
      await expectRefusal(finish(client, 'more', 0), 'NoSpace', /the allowance of 16777216 more/)
    })
    await report.check('a new client still gets a lock', async () => {
      await (await (await cluster.client()).sync.lock('after')).unlock()
    })
    await report.check('all members restart, and one takes the state of a peer', async () => {
      for (const name of names) await cluster.server(name).kill()
      rmSync(join(cluster.at('n3').dataDir, 'state'), { recursive: true })
      await cluster.startWhole(names)
      return cluster.hashesAgree(names)
    })
    await report.check('a backup is saved', async () => {
      const { code, err } = await nitrostate(['snapshot', 'save', backup, '--endpoints', cluster.endpoints().join()])
      expect(code === 0, err)
    })
  } finally {
    await cluster.close()
  }

  const restored = await Cluster.make({ directory: join(directory, 'restored'), ...options })
  try {
    await report.check('the restored cluster has the results and the bound, and goes on after a delete', async () => {
      const shared = firstRevisionFlags()
      for (const name of names) {
        const place = restored.command(name).slice(0, 8)
        const { code, err } = await nitrostate(['snapshot', 'restore', backup, ...place, ...shared])
        expect(code === 0, err)
      }
      await restored.startWhole(names)
      const client = await restored.client(names, 60_000)
      expect((await countOf(client, 'result/0')) === jobs, 'results are missing')
      await expectRefusal(finish(client, 'more', 10_000), 'NoSpace', /allowance/)
      await client.store.deleteRange({ prefix: 'result/large' })
      await finish(client, 'more', 10_000)
      await expectFull(client)
      return restored.hashesAgree(names)
    })
  } finally {
    await restored.close()
  }
})
