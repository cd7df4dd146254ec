/** Continuous backup with real servers, which ship with rclone to an S3 server on loopback. */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeFiles, verifyBackup } from '../../../src/disk/index.ts'
import { Cluster, TestProcess, expect, freePorts, nitrostate, sleep, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'

const names = ['n1', 'n2', 'n3']

async function ok(...args: string[]): Promise<string> {
  const { code, out, err } = await nitrostate(args)
  expect(code === 0, `${args.join(' ')}: exit code ${code}\n${err}`)
  return out + err
}

export async function startS3(at: (name: string) => string) {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const remote = ['[offsite]', 'type = s3', 'provider = Rclone', `endpoint = http://${address}`, 'env_auth = false']
  mkdirSync(at('s3/bucket'), { recursive: true })
  writeFileSync(at('rclone.conf'), [...remote, 'access_key_id = test', 'secret_access_key = password'].join('\n'))
  // No proxy and no credentials of this machine are used.
  const environment = {
    PATH: process.env['PATH'],
    HOME: at('home'),
    RCLONE_CONFIG: at('rclone.conf'),
    AWS_EC2_METADATA_DISABLED: 'true',
  }
  const rclone = (...args: string[]) => new TestProcess('rclone', args, { environment })
  const server = rclone('serve', 's3', at('s3'), '--addr', address, '--auth-key', 'test,password')
  await until('the S3 server listens', () => server.err.includes(address))
  const variables = Object.entries(environment).map(([name, value]) => `${name}='${value}'`)
  return {
    server,
    command: `env -i ${variables.join(' ')} rclone copy --no-check-dest --s3-no-check-bucket "$1" offsite:bucket`,
    fetchCommand: `env -i ${variables.join(' ')} rclone copy --no-traverse --files-from "$2" offsite:bucket "$1"`,
    listCommand: `env -i ${variables.join(' ')} rclone lsf offsite:bucket`,
    async fetch(): Promise<void> {
      const copy = rclone('copy', 'offsite:bucket', at('archive'))
      expect((await copy.ended).code === 0, copy.err)
    },
  }
}

export async function archive(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('Continuous backup to S3')
  if (spawnSync('rclone', ['version']).status !== 0)
    return report.note('left out: rclone is not on the PATH (conda-forge: rclone)')
  const at = (name: string): string => join(directory, name)
  const intervalMs = isShort ? 5_000 : 10_000
  const s3 = await startS3(at)
  const publicKey = /age1\S+/.exec(await ok('snapshot', 'key', at('key')))[0]
  const key = ['--key-file', at('key')]
  const backup = [
    '--backup-continuous',
    `${intervalMs}ms`,
    '--backup-encrypt-to',
    publicKey,
    '--backup-command',
    s3.command,
  ]
  const args = ['--backup-dir', at('backups'), '--backup-schedule', '3650d', ...backup]
  const make = (round: number) =>
    Cluster.make({ directory: at(`cluster-${round}`), founders: names, hasLiar: false, args })
  let cluster = await make(0)
  const endpoints = ['--endpoints', cluster.endpoints().join(',')]
  const shipped = (timeMs = Date.now()) =>
    until('a newer point is shipped', async () => (await cluster.status('n1'))?.backup?.shipped?.timeMs > timeMs, {
      timeoutMs: 180_000,
    })
  const merge = async (...target: string[]): Promise<void> => {
    await s3.fetch()
    await ok('snapshot', 'merge', at('archive'), at('merged'), ...key, ...target)
  }
  try {
    await cluster.startWhole(names)
    await shipped(0)
    await report.check('a deleted prefix comes back as the manual says, and later writes stay', async () => {
      const { store } = await cluster.only('n1')
      for (const name of 'abc') await store.put(`shop/${name}`, 'old')
      await shipped()
      const time = new Date().toJSON()
      await sleep(10)
      await store.deleteRange({ prefix: 'shop/' })
      for (const name of 'cd') await store.put(`shop/${name}`, 'new')
      await shipped()
      await merge('--at', time)
      await ok(
        'snapshot',
        'revert',
        '--prefix',
        'shop/',
        '--from',
        at('merged'),
        ...key,
        '--only-missing',
        ...endpoints,
      )
      const values = (await store.range({ prefix: 'shop/' })).entries.map((entry) => entry.text()).join()
      expect(values === 'old,old,new,new', values)
      expect((await ok('status', ...endpoints)).includes('The newest shipped point is'), 'status shows no point')
      return (await ok('snapshot', 'list', at('archive'), ...key)).trim().split('\n').at(-1)
    })
    for (let round = 1; round <= (isShort ? 2 : 3); round++) {
      await report.check(`loss ${round} of all disks under load costs at most two intervals`, async () => {
        await shipped(0)
        const { writes, killedMs } = await killUnderLoad(cluster, `orders/${round}/`, 3.5 * intervalMs)
        for (const name of names) cluster.wipe(name)
        await cluster.close()
        cluster = await make(round)
        rmSync(at('backups'), { recursive: true })
        await merge()
        // The merged file may demand a revision that is ahead of the clock.
        const { minRevision = 0 } = await verifyBackup(nodeFiles, at('merged'), { keyFile: key[1] })
        const shared = firstRevisionFlags(minRevision)
        for (const name of names) {
          const { dataDir, address } = cluster.at(name)
          await ok(
            'snapshot',
            'restore',
            at('merged'),
            ...key,
            '--name',
            name,
            '--data-dir',
            dataDir,
            '--listen',
            address,
            '--peers',
            cluster.peers,
            ...shared,
          )
        }
        await cluster.startWhole(names)
        const { store } = await cluster.only('n1')
        const promised = writes.filter(({ timeMs }) => timeMs <= killedMs - 2 * intervalMs)
        expect(promised.length > 0, 'nothing was written')
        for (const { name } of promised) expect((await store.get(name))?.text() === name, `${name} is lost`)
        const { count, revision } = await store.range({ prefix: `orders/${round}/`, countOnly: true })
        expect(revision > writes.at(-1).revision, 'a revision is used again')
        return `${count} of ${writes.length} writes, of which ${promised.length} were promised`
      })
    }
    if (isShort) return
    await report.check('with 1 GB of idle state, a minute ships under 1 MB', async () => {
      const { store } = await cluster.only('n1')
      for (let i = 0; i < 1_000; i++)
        await Promise.all([store.put(`large/${i}`, randomBytes(1e6), { timeoutMs: 60_000 }), sleep(50)])
      await shipped()
      const size = () =>
        readdirSync(at('s3/bucket')).reduce(
          (sum, name) => sum + (statSync(at(`s3/bucket/${name}`), { throwIfNoEntry: false })?.size ?? 0),
          0,
        )
      const before = size()
      await sleep(60_000)
      const bytes = size() - before
      expect(before > 1e9 && bytes > 0 && bytes < 1e6, `${bytes} bytes after ${before}`)
      return `${bytes} bytes`
    })
  } finally {
    await cluster.close()
    await s3.server.kill()
  }
}

async function killUnderLoad(cluster: Cluster, prefix: string, afterMs: number) {
  const client = await cluster.only('n1')
  const writes: { name: string; revision: number; timeMs: number }[] = []
  const untilMs = Date.now() + afterMs
  for (let count = 0; Date.now() < untilMs; count++) {
    const name = `${prefix}${count}`
    client.store.put(name, name).then(
      ({ revision }) => writes.push({ name, revision, timeMs: Date.now() }),
      () => undefined,
    )
    await sleep(20)
  }
  const killedMs = Date.now()
  await Promise.all(names.map((name) => cluster.server(name).kill()))
  await client.close()
  return { writes, killedMs }
}
