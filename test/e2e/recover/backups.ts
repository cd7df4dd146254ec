/** Scheduled and encrypted backups, with real servers, and with the programs of age if they are installed. */
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { silentLogger } from '../../../base/index.ts'
import { connect, ownerOf } from '../../../src/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Cluster, expect, nitrostate, sleep, until } from '../harness/index.ts'
import type { CliRun, Report } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'

const password = 'correct horse battery staple'
const names = ['n1', 'n2', 'n3']

/** Runs a command that must succeed. */
async function ok(args: readonly string[], environment: Record<string, string> = {}): Promise<CliRun> {
  const run = await nitrostate(args, '', undefined, environment)
  expect(run.code === 0, () => `${args.join(' ')}: exit code ${run.code}\n${run.err}`)
  return run
}

/** A cluster with TLS, whose clients are its owner. */
async function encryptedCluster(directory: string, founders: string[], args: string[] = []): Promise<Cluster> {
  const secret = join(directory, 'founding')
  const cluster: Cluster = await Cluster.make({
    directory,
    founders,
    hasLiar: false,
    args: ['--tls', 'on', '--founding-secret', secret, ...args],
    entering: async () => ({ owner: await ownerOf(cluster.at(cluster.running[0] as string).dataDir) }),
  })
  writeFileSync(secret, 'a founding secret of enough characters')
  return cluster
}

async function withSettings<T>(cluster: Cluster, use: (settings) => Promise<T>): Promise<T> {
  const owner = await ownerOf(cluster.at(cluster.running[0] as string).dataDir)
  await using client = await connect({ endpoints: cluster.endpoints(cluster.running), owner })
  return await use(createApp({ cluster: client, namespace: 'shop', logger: silentLogger }).settings('billing'))
}

export async function backups(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('Scheduled and encrypted backups')
  const at = (name: string): string => join(directory, name)
  const [folder, offsite, keyFile, file] = [at('backups'), at('off site'), at('backup.key'), at('the.snap.age')]
  const laptop = { XDG_CONFIG_HOME: at('laptop') }
  mkdirSync(offsite, { recursive: true })
  const publicKey = (await ok(['snapshot', 'key', keyFile])).out.trim()
  // While the file `hold` exists, the command says that it runs, and waits.
  const command = `cd '${directory}'; while [ -e hold ]; do echo $PPID >held; sleep 0.1; done; cp "$1" 'off site'`
  const old = await encryptedCluster(at('old'), names, [
    ...['--backup-dir', folder, '--backup-schedule', '2s', '--backup-keep', '2'],
    ...['--backup-encrypt-to', publicKey, '--backup-command', command],
  ])
  const restored = await encryptedCluster(at('new'), isShort ? ['n1'] : names)
  const backupAfter = (timeMs: number) =>
    until('a newer backup is recorded', async () => {
      const last = (await old.status(old.running[0] as string))?.backup?.last
      return last !== undefined && last.timeMs > timeMs && last
    })
  const shared = firstRevisionFlags()
  const restore = (name: string, from: string, ...more: string[]): string[] => {
    const { dataDir, address } = restored.at(name)
    const member = ['--name', name, '--data-dir', dataDir, '--listen', address, '--peers', restored.peers]
    return ['snapshot', 'restore', from, ...member, ...shared, ...more]
  }
  try {
    await old.startWhole(names)
    const { out } = await ok(['invite', '--user', 'ada', '--role', 'root', '--data-dir', old.at('n1').dataDir])
    await ok(['login', /nsi1\S+/.exec(out)?.[0] ?? ''], laptop)
    await ok(['put', 'greeting', 'hello'], laptop)
    await withSettings(old, (settings) => settings.set('db.password', password, { secret: true }))

    await report.check('status, and a metric of every member, show the age of the last backup', async () => {
      await backupAfter(0)
      const { err } = await ok(['status'], laptop)
      expect(/The last good backup is \d+s old: backup-\S+\.snap\.age, made by n\d/.test(err), err)
      for (const name of names) await until(`${name} has the metric`, async () => (await ageAt(old, name)) >= 0)
    })

    await report.check('backups go on when their maker is killed in the middle of one', async () => {
      writeFileSync(at('hold'), '')
      const pid = await until('a command runs', () => Number(readFileSync(at('held'), 'utf8')) || undefined)
      const maker = names.find((name) => old.server(name).pid === pid) as string
      await old.server(maker).kill()
      const killedMs = Date.now()
      rmSync(at('hold'))
      const last = await backupAfter((await backupAfter(killedMs)).timeMs)
      expect(last.member !== maker, `${maker} is said to have made it`)
      copyFileSync(join(offsite, last.file), file)
      return `${maker}, then ${last.member}`
    })

    await report.check('the folder keeps two backups, and all are encrypted', async () => {
      await old.close()
      const kept = readdirSync(folder).filter((name) => name.endsWith('Z.snap.age'))
      // A third one is there if a member stopped between saving and pruning.
      expect(kept.length === 2 || kept.length === 3, kept.join(' '))
      expect(readdirSync(offsite).length > 3, 'too few backups were made to tell')
      for (const name of kept) expect(!readFileSync(join(folder, name)).includes('greeting'), `${name} is plain`)
    })
    for (const name of names) old.wipe(name)

    await report.check('a wrong key, no key and a cut file are refused, and change nothing', async () => {
      await ok(['snapshot', 'key', at('other.key')])
      writeFileSync(at('cut.age'), readFileSync(file).subarray(0, -1))
      const cases = [
        [restore('n1', file, '--key-file', at('other.key')), 'is not encrypted to the key in'],
        [restore('n1', file), 'is encrypted; give the file with its private key'],
        [restore('n1', at('cut.age'), '--key-file', keyFile), 'the encrypted file is cut or damaged'],
        [['snapshot', 'key', keyFile], 'exists'],
      ] as const
      for (const [args, message] of cases) {
        const { code, err } = await nitrostate(args)
        expect(code !== 0 && err.includes(message), `exit code ${code}: ${err}`)
        expect(!existsSync(restored.at('n1').dataDir), 'a data directory was made')
      }
    })

    await report.check(
      "one file and its key restore the cluster, a laptop's identity and an app's secret",
      async () => {
        for (const name of restored.founders) await ok(restore(name, file, '--key-file', keyFile))
        await restored.startWhole(restored.founders)
        const { out } = await ok(['get', 'greeting', '--endpoints', restored.endpoints().join(',')], laptop)
        expect(out.trim() === 'hello', out)
        expect((await withSettings(restored, (settings) => settings.get('db.password'))) === password, 'another secret')
      },
    )

    if (isShort) return
    if (spawnSync('age', ['--version']).status !== 0) report.note('left out: age is not on the PATH (Debian: age)')
    else await withRealAge(report, at, laptop)
    await report.check('saving outlasts a node that is silent for 7 s', () => saveSlowly(restored, at))
  } finally {
    rmSync(at('hold'), { force: true })
    await old.close()
    await restored.close()
  }
}

async function ageAt(cluster: Cluster, name: string): Promise<number> {
  const [response] = await once(
    get(`https://${cluster.at(name).address}/metrics`, { rejectUnauthorized: false }),
    'response',
  )
  return Number(/^nitrostate_backup_age_seconds (\S+)/m.exec(await text(response))?.[1])
}

/** The node is paused before the command connects, and again in the middle of a download. */
async function saveSlowly(cluster: Cluster, at: (name: string) => string): Promise<void> {
  const pausedDuring = async (start: () => Promise<unknown>): Promise<void> => {
    cluster.server('n3').pause()
    const work = start()
    await Promise.race([work, sleep(7_000)]).finally(() => cluster.server('n3').resume())
    await work
  }
  await pausedDuring(() => ok(['snapshot', 'save', at('slow.snap'), '--data-dir', cluster.at('n3').dataDir]))

  await cluster.whole(names)
  const { store, admin } = await cluster.only('n3')
  // More than the buffers on the way hold, so that the node has not sent everything when it is paused.
  for (let i = 0; i < 32; i++) await store.put(`large/${i}`, randomBytes(1_000_000))
  const chunks = admin.snapshot()[Symbol.asyncIterator]()
  await chunks.next()
  await pausedDuring(async () => {
    while ((await chunks.next()).done !== true);
  })
}

async function withRealAge(
  report: Report,
  at: (name: string) => string,
  laptop: Record<string, string>,
): Promise<void> {
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim()
  run('age-keygen', '-o', at('age.key'))
  const [theirs, ours] = ['age.key', 'backup.key'].map((name) => run('age-keygen', '-y', at(name)))
  const target = (name: string): string[] => ['--name', 'n1', '--listen', '127.0.0.1:1', '--data-dir', at(name)]

  await report.check(
    'age decrypts our file with either key; the result restores, with the secret only by the key',
    async () => {
      const saved = await ok(['snapshot', 'save', at('two.age'), '--encrypt-to', theirs, '--encrypt-to', ours], laptop)
      expect(saved.err.includes('The backup holds the cluster secret'), saved.err)
      for (const key of ['age.key', 'backup.key']) run('age', '-d', '-i', at(key), '-o', at('two.snap'), at('two.age'))
      const keyless = ['snapshot', 'restore', at('two.snap'), ...target('without')]
      const refused = await nitrostate(keyless)
      expect(refused.code === 2 && refused.err.includes('the secrets of shop/billing are lost'), refused.err)
      const without = await ok([...keyless, '--lose-secrets'])
      expect(without.err.includes('still encrypted') && !existsSync(at('without/secret')), without.err)
      await ok(['snapshot', 'restore', at('two.snap'), ...target('with'), '--key-file', at('age.key')])
      expect(existsSync(at('with/secret')), 'the secret was not restored')
    },
  )

  await report.check('a plain backup that age has encrypted restores, also with armor', async () => {
    await ok(['snapshot', 'save', at('plain.snap')], laptop)
    for (const [name, flags] of Object.entries({ binary: [], armored: ['--armor'] })) {
      run('age', '-r', ours, ...flags, '-o', at(`${name}.age`), at('plain.snap'))
      await ok([
        'snapshot',
        'restore',
        at(`${name}.age`),
        ...target(name),
        '--key-file',
        at('backup.key'),
        '--lose-secrets',
      ])
      expect(readFileSync(at(`${name}/seed`)).equals(readFileSync(at('plain.snap'))), 'another state was restored')
    }
  })
}
