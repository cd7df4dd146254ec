/** Runs the programs of docs/coding/other-languages.md against each other. Only their addresses are changed. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { expect, root, TestProcess, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Ctl } from './ctl.ts'
import { buildGo, goPackages } from './go-build.ts'
import { hasPackages } from './packages.ts'

const python = '/usr/bin/python3'
const gson = '/usr/share/java/gson.jar'
const java = '/usr/lib/jvm/default-java/bin/java'
const packages = {
  ...goPackages,
  'python3-etcd3': '/usr/lib/python3/dist-packages/etcd3',
  'default-jdk-headless': `${java}c`,
  'libgoogle-gson-java': gson,
}
/** Longer than the leases of the programs. */
const waitSeconds = 16

type Programs = ReadonlyMap<string, TestProcess>

export async function languages(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('the page for Python, Go and Java')
  if (!(await hasPackages(report, packages))) return
  const ctl = new Ctl(cluster.endpoints())
  const client = await cluster.client()
  const holder = ctl.start('lock report')
  await holder.wrote('report/')
  const programs = await startPrograms(join(directory, 'languages'), cluster.endpoints())
  const queued = async (name: string, count: number): Promise<void> => {
    const why = (): string => [...programs.values()].map(({ out, err }) => out + err).join('\n')
    await until(`${name} has ${count} keys`, async () => (await keysOf(ctl, name)).length === count, { why })
  }
  try {
    await report.check('all three wait for the lock of etcdctl, and renew their leases meanwhile', async () => {
      await queued('report', 4)
      const [, lease] = (await ctl.ok(`lease grant ${waitSeconds}`)).split(' ')
      await ctl.ok(`put --lease=${lease} languages-timer x`)
      await until('a longer lease expires', async () => (await client.store.get('languages-timer')) === undefined)
      await queued('report', 4)
      expect((await client.store.get('last-report')) === undefined, 'one wrote without the lock')
    })
    await report.check("that lock excludes neither NitroState's own nor that of python3-etcd3", async () => {
      expect((await client.sync.tryLock('report')) !== undefined, 'the lock is taken')
      const [host, port] = cluster.at('n1').address.split(':')
      const code = `import etcd3; print(etcd3.client('${host}', ${port}).lock('report').acquire())`
      await new TestProcess(python, ['-c', code]).wrote(/^True$/m)
    })
    await report.check("each gets the lock and writes, while NitroState's lock of that name is held", async () => {
      await holder.stop()
      await queued('scheduler', 3)
      expect((await client.store.get('last-report'))?.version === 3, 'not all have written')
    })
    await report.check("NitroState's election of the same name has its own leader", async () => {
      await client.sync.leader('scheduler', { waitMs: 30_000 })
    })
    await report.check('one leads at a time, and exits when its lease is lost', () => leadInTurn(ctl, client, programs))
  } finally {
    await Promise.all([holder.stop(), client.close(), ...[...programs.values()].map((program) => program.kill())])
  }
}

async function startPrograms(folder: string, endpoints: readonly string[]): Promise<Programs> {
  const page = readFileSync(join(root, 'docs/coding/other-languages.md'), 'utf8').replaceAll(
    /127\.0\.0\.1:740(\d)/g,
    (_, member: string) => endpoints[Number(member) - 1] as string,
  )
  mkdirSync(folder)
  for (const [, language, code = ''] of page.matchAll(/^```(\w+)\n(.*?)^```$/gms))
    writeFileSync(join(folder, `Worker.${language}`), code)
  await buildGo(folder, 'worker')
  return new Map([
    ['go', new TestProcess(join(folder, 'worker'), [])],
    ['python', new TestProcess(python, ['Worker.python'], { cwd: folder })],
    ['java', new TestProcess(java, ['-cp', gson, 'Worker.java'], { cwd: folder })],
  ])
}

/** The keys of a lock or an election, beginning with that of the holder. */
async function keysOf(ctl: Ctl, name: string): Promise<readonly string[]> {
  return (await ctl.ok(`get --prefix ${name}/ --keys-only --sort-by CREATE`)).match(/\S+/g) ?? []
}

async function leadInTurn(ctl: Ctl, { store }: Client, programs: Programs): Promise<void> {
  for (let turn = 1; turn <= programs.size; turn++) {
    const [key] = await keysOf(ctl, 'scheduler')
    expect(key !== undefined, 'nobody campaigns')
    const name = await ctl.ok(`get ${key} --print-value-only`)
    const program = programs.get(name) as TestProcess
    await program.wrote(/leading/)
    const written = await store.get('last-leader')
    expect(written?.text() === name && written.version === turn, `${name} does not lead alone`)
    await ctl.ok(`lease revoke ${key.split('/')[1]}`)
    await program.wrote(/the lease is lost/)
    expect((await program.end()).code === 1, () => program.err)
  }
}
