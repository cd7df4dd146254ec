/**
 * Moves keys, leases and users from a real etcd to three members while clients stay up, and the keys and leases back to
 * an empty etcd. It needs etcdctl and etcdutl 3.5. ETCD may list several programs of etcd, separated by colons.
 */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ctl } from './etcd/ctl.ts'
import { Cluster, freePorts, main, nitrostate, until } from './harness/index.ts'
import type { Report } from './harness/index.ts'
import { dump, needPrograms, run, startEtcd } from './kubernetes/programs.ts'
import { restoreAll } from './kubernetes/restore.ts'

const programs = (process.env['ETCD'] ?? 'etcd').split(':')
const founders = ['n1', 'n2', 'n3']
needPrograms(...programs, 'etcdctl', 'etcdutl')

const grant = async (ctl: Ctl, seconds: number) => (await ctl.ok(`lease grant ${seconds}`)).split(' ')[1]

async function fill(ctl: Ctl, url: string) {
  const post = async (path: string, body: object) => {
    const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
    assert.ok(response.ok, await response.text())
  }
  for (let round = 0; round < 60; round++) {
    const put = (_, at) => ({
      request_put: { key: btoa(`k/${(round * 77 + at) % 3000}`), value: btoa('\xff'.repeat(at * 9)) },
    })
    await post('kv/txn', { success: Array.from({ length: 100 }, put) })
  }
  await ctl.ok('compact 30')
  await ctl.ok('del --prefix k/1')
  await ctl.ok('put k/10 again')
  await ctl.ok('put large', 'x'.repeat(1_500_000))
  for (const ID of ['7', '-7', '9223372036854775807']) {
    await post('lease/grant', { ID, TTL: 900 })
    await post('kv/put', { key: btoa(`chosen ${ID}`), lease: ID })
  }
  // The younger lease holds the lock, so the order of the keys is not that of the queue.
  const [waiter, holder] = [await grant(ctl, 900), await grant(ctl, 900)]
  for (const lease of [holder, waiter]) await ctl.ok(`put --lease=${lease} lock/${lease} x`)
  const users = [
    'role add app',
    'role grant-permission app readwrite app/ --prefix',
    'user add root:secret',
    'user add ada:löve',
    'user add bot --no-password',
    'user grant-role ada app',
  ]
  for (const line of users) await ctl.ok(line)
  return holder
}

async function moveIn(report: Report, cluster: Cluster, program: string, directory: string) {
  const url = `http://${cluster.at('n1').address}`
  const etcd = await startEtcd(join(directory, 'etcd'), url, { program })
  const holder = await fill(etcd.ctl, url)
  await etcd.ctl.ok('auth enable')
  const root = new Ctl([url], ['--user=root:secret'])
  const kept = await grant(root, 40)
  await root.ok(`put --lease=${kept} kept x`)
  const keeper = root.start(`lease keep-alive ${kept}`)
  await keeper.wrote('keepalived')
  const before = await dump(root)
  const file = join(directory, 'etcd.db')
  await root.ok(['snapshot', 'save', file])
  await etcd.kill()

  await report.check('every key keeps its value, revisions, version and lease', async () => {
    await restoreAll(cluster, file)
    const after = await dump(root)
    assert.deepEqual(after.kvs, before.kvs)
    assert.ok(after.revision > before.revision)
    return `${after.kvs.length} keys`
  })
  await report.check('a client that stayed up goes on renewing its lease', async () => {
    const seen = keeper.out().length
    await until('another renewal', () => keeper.out().slice(seen).includes('keepalived with TTL(40)'), {
      why: keeper.out,
    })
    await keeper.stop()
    await root.ok(`lease revoke ${kept}`)
    assert.equal(await root.ok('get kept'), '')
  })
  await report.check('a watch from before the move is told that it is compacted', async () => {
    assert.match(await root.fails(`watch --rev=${before.revision + 1} k/10`), /compacted/)
  })
  await report.check('users keep their passwords and roles', async () => {
    const ada = new Ctl([url], ['--user=ada:löve'])
    await ada.ok('put app/x 1')
    assert.match(await ada.fails('get large'), /permission denied/)
    assert.match(await etcd.ctl.fails('--user=ada:love get app/x'), /authentication failed/)
    assert.match(await etcd.ctl.fails('get app/x'), /user name is empty/)
    assert.equal(await root.ok('user list'), 'ada\nbot\nroot')
  })
  await report.check('a cut or damaged file is refused with its cause, and leaves nothing behind', async () => {
    const bytes = readFileSync(file)
    const cases = [
      [bytes.subarray(0, 65_536), /is cut/],
      [bytes.subarray(0, -32), /checksum .* is missing/],
      [bytes.with(70_000, bytes[70_000] ^ 1), /SHA-256/],
    ] as const
    for (const [content, cause] of cases) {
      writeFileSync(`${file}.bad`, content)
      const { code, err } = await nitrostate(['snapshot', 'restore', `${file}.bad`, '--data-dir', `${file}.data`])
      assert.match(err, cause)
      assert.deepEqual([code, existsSync(`${file}.data`)], [1, false])
    }
  })
  return { root, holder }
}

async function moveOut(report: Report, cluster: Cluster, directory: string, root: Ctl, holder: string) {
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
  const etcd = await startEtcd(join(directory, 'back'), url, {})
  await root.ok(`put granted-here value --lease ${await grant(root, 900)}`)
  const copy = (...more) =>
    nitrostate(['snapshot', 'copy-to-etcd', url, ...more, '--data-dir', cluster.at('n1').dataDir])
  await report.check('a copy to an etcd that is behind is refused, with a remedy', async () => {
    const { err } = await copy()
    assert.match(err, /revisions would go back/)
    await etcd.bump(/--bump-revision (\d+)/.exec(err)[1])
  })
  await report.check(
    'the copy has all keys and leases at higher revisions, and the same holder of the lock',
    async () => {
      assert.match((await copy()).err, /^Not copied: users \(3\)\.$/m)
      const [before, after] = [await dump(root), await dump(etcd.ctl)]
      const content = ({ key, value, lease }) => [key, value, lease]
      assert.deepEqual(after.kvs.map(content), before.kvs.map(content))
      assert.ok(after.kvs.every(({ mod_revision }) => mod_revision > before.revision))
      assert.match(await etcd.ctl.ok(`lease timetolive ${holder}`), /granted with TTL\(900s\)/)
      assert.equal(
        await etcd.ctl.ok('get --prefix lock/ --keys-only --sort-by=CREATE --order=ASCEND --limit=1'),
        `lock/${holder}`,
      )
    },
  )
  await report.check('a second copy is refused until etcd is emptied', async () => {
    assert.match((await copy()).err, /is not empty/)
    await etcd.ctl.ok(['del', '--from-key', ''])
    assert.equal((await copy()).code, 0)
  })
  await report.check('that etcd could move in again', async () => {
    const file = join(directory, 'again.db')
    await etcd.ctl.ok(['snapshot', 'save', file])
    const { keys, revision } = JSON.parse((await nitrostate(['snapshot', 'verify', file, '-o', 'json'])).out)
    const found = await dump(etcd.ctl)
    assert.deepEqual([keys, revision], [found.kvs.length, found.revision])
  })
  await etcd.kill()
  await report.check('a copy that fails halfway names the etcd to empty, and its quota', async () => {
    const small = await startEtcd(join(directory, 'small'), url, { serverFlags: ['--quota-backend-bytes=500000'] })
    const { err } = await copy('--allow-older-revisions')
    await small.kill()
    assert.ok(err.includes(`"etcdctl --endpoints ${url} del `) && err.includes('--quota-backend-bytes'), err)
  })
}

await main('moving', async ({ report, directory: top }) => {
  for (const [at, program] of programs.entries()) {
    report.section((await run(program, '--version')).stdout.split('\n')[0])
    const directory = join(top, String(at))
    const cluster = await Cluster.make({ directory, founders })
    const { root, holder } = await moveIn(report, cluster, program, directory)
    if (at === 0) await moveOut(report, cluster, directory, root, holder)
    await cluster.close()
  }
})
