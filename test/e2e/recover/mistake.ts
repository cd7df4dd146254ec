/** Puts a deleted prefix back with `snapshot revert`, from history and from a backup, under load, on Raft and on BFT. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { generateBackupKey, nodeFiles, saveBackup } from '../../../src/disk/index.ts'
import {
  Cluster,
  ExpectedState,
  Load,
  expect,
  expectRefusal,
  mainPath,
  nitrostate,
  writeCounterProgram,
} from '../harness/index.ts'
import type { CliRun, Report } from '../harness/index.ts'

const founders = ['n1', 'n2', 'n3']
const prefix = 'shop/'
const password = 'a long password'
/** A busy machine must not make a request fail. */
const timeoutMs = 60_000

interface Scene {
  readonly report: Report
  readonly client: Client
  readonly directory: string
  /** The keys of the prefix before the mistake. */
  readonly keys: ReadonlyMap<string, string>
  /** The shared options of each command. */
  readonly shared: readonly string[]
}

export async function mistake(report: Report, directory: string, isShort: boolean): Promise<void> {
  for (const name of ['Raft', 'BFT']) {
    report.section(`a deleted prefix is put back, on ${name}`)
    await onCluster(report, join(directory, name), name === 'BFT', isShort)
  }
}

async function onCluster(report: Report, directory: string, hasLiar: boolean, isShort: boolean): Promise<void> {
  // From 10,001 keys on, the deletion itself takes several revisions.
  const count = isShort ? 300 : 12_000
  const program = join(directory, 'counter.mjs')
  const cluster = await Cluster.make({ directory, founders, hasLiar, args: ['--programs', program] })
  writeCounterProgram(program)
  let load: Load | undefined
  try {
    await cluster.startWhole(founders)
    const client = await cluster.client(founders, timeoutMs)
    const keys = new Map(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, `item ${at}`.padEnd(100, '.')]))
    await Promise.all([...keys].map(([key, value]) => client.store.put(key, value)))
    const shared = ['--endpoints', cluster.endpoints().join(','), '--timeout', `${timeoutMs}ms`]
    const scene = { report, client, directory, keys, shared }
    const writers = (load = new Load([await cluster.client(founders, timeoutMs), client], new ExpectedState()))
    writers.start(isShort ? 100 : 20)
    await writers.progress(4)
    await fromHistory(scene)
    await fromBackup(scene, !hasLiar || !isShort)
    if (!isShort) await afterKill(scene)
    await report.check('the other writers have lost nothing, and the members agree', async () => {
      const summary = await writers.stop()
      expect(writers.failures.length === 0, `requests failed: ${writers.failures.join('; ')}`)
      const others = [...(await cluster.contents('n1', 'linearizable'))].filter(([key]) => !keys.has(key))
      writers.promises.verify('n1', new Map(others))
      return `${summary}; ${await cluster.hashesAgree(founders)}`
    })
    if (!hasLiar && !isShort) await withPermissions(scene)
  } finally {
    await load?.stop()
    await cluster.close()
  }
}

async function fromHistory(scene: Scene): Promise<void> {
  const { report, keys } = scene
  await succeed(scene, ['del', '--prefix', prefix])
  const revisions = await succeed(scene, ['history', '--prefix', prefix, '--deletes', '-o', 'value'])
  const words = revertWords(scene, '--before', revisions.trim().split('\n').at(-1) ?? '')
  await report.check('a dry run lists every key, and changes nothing', async () => {
    const rows: { readonly action: string; readonly key: string }[] = JSON.parse(
      await succeed(scene, [...words, '--dry-run']),
    )
    const listed = rows.filter(({ action, key }) => action === 'create' && keys.has(key))
    expect(rows.length === keys.size && listed.length === keys.size, `it lists ${rows.length} of ${keys.size} keys`)
    await expectKeys(scene, new Map())
  })
  await report.check('the keys come back from history, at the revision that "history" shows', async () => {
    const { created, transactions, undoRevision } = JSON.parse(await succeed(scene, words))
    await expectKeys(scene, keys)
    const { count } = await scene.client.store.range({ prefix, revision: undoRevision, countOnly: true })
    expect(count === 0, `the revision to undo it has ${count} keys`)
    return `${created} keys in ${transactions} transactions`
  })
}

async function fromBackup(scene: Scene, withRefusals: boolean): Promise<void> {
  const { report, client, directory, keys } = scene
  const write = (name: string, content: string | Uint8Array): string => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  const [right, wrong] = [await generateBackupKey(), await generateBackupKey()]
  const [rightKey, wrongKey] = [write('right.key', right.privateKey), write('wrong.key', wrong.privateKey)]
  const file = join(directory, 'backup.age')
  await saveBackup(nodeFiles, file, client.admin.snapshot(), { encryptTo: [right.publicKey] })
  await client.store.deleteRange({ prefix }, { atomic: false })
  const mistaken = new Map([`${prefix}1`, `${prefix}new`].map((key) => [key, 'wrong']))
  for (const [key, value] of mistaken) await client.store.put(key, value)
  const from = (backup: string, key: string): string[] =>
    revertWords(scene, '--from', backup, '--key-file', key, '--delete-new')
  if (withRefusals) {
    await report.check('a wrong key is refused, and changes nothing', async () => {
      const line = await expectRefusal(run(scene, from(file, wrongKey)), 'InvalidArgument', /wrong\.key/)
      await expectKeys(scene, mistaken)
      return line.replaceAll(`${directory}/`, '')
    })
    await report.check('a cut file is refused, and changes nothing', async () => {
      const cut = write('cut.age', readFileSync(file).subarray(0, -100))
      const line = await expectRefusal(run(scene, from(cut, rightKey)), 'SnapshotInvalid', /cut/)
      await expectKeys(scene, mistaken)
      return line.replaceAll(`${directory}/`, '')
    })
    await report.check('a dry run whose reader has gone leaves no decrypted keys behind', async () => {
      const child = spawn(process.execPath, [mainPath, ...from(file, rightKey), '--dry-run', ...scene.shared])
      child.stdout.destroy()
      const [code] = await once(child, 'exit')
      const left = readdirSync(directory).filter((name) => name.startsWith('nitrostate-revert-'))
      expect(code === 0 && left.length === 0, `it ended with ${code}, and left: ${left.join(', ')}`)
      await expectKeys(scene, mistaken)
    })
  }
  await report.check('the keys come back from an encrypted backup', async () => {
    const { created, updated, deleted } = JSON.parse(await succeed(scene, from(file, rightKey)))
    await expectKeys(scene, keys)
    return `${created} created, ${updated} updated, ${deleted} deleted`
  })
}

async function afterKill(scene: Scene): Promise<void> {
  const { report, client, keys, shared } = scene
  await report.check('a killed run is repeated after its revision has been compacted', async () => {
    const { revision } = await client.store.range({ prefix, countOnly: true })
    const deleted = await client.store.deleteRange({ prefix }, { atomic: false })
    const words = revertWords(scene, '--rev', String(revision))
    await using watch = client.store.watch({ prefix, fromRevision: deleted.revision + 1 })
    const child = spawn(process.execPath, [mainPath, ...words, ...shared], { stdio: 'ignore' })
    const exited = once(child, 'exit')
    await Promise.race([watch.next(), exited])
    child.kill('SIGKILL')
    await exited
    // On a busy machine the run may end before the signal, and then needs no repeating.
    const { count } = await client.store.range({ prefix, countOnly: true })
    if (count === keys.size) return expectKeys(scene, keys)
    await client.store.compact(deleted.revision + 1)
    // Transactions of the killed run may still arrive, and then count as those of another writer.
    if ((await run(scene, words)).err.includes('changed meanwhile')) await succeed(scene, words)
    await expectKeys(scene, keys)
    return `killed after ${count} keys`
  })
}

async function withPermissions(scene: Scene): Promise<void> {
  const { report, client, keys, shared } = scene
  await report.check('a user needs to read the range for a dry run, and to write all of it for more', async () => {
    const { auth, store } = client
    const { revision } = await store.range({ prefix, countOnly: true })
    await Promise.all([store.delete(`${prefix}1`), store.delete(`${prefix}2`)])
    for (const user of ['root', 'ada']) await auth.userAdd(user, { password })
    await auth.userGrantRole('root', 'root')
    await auth.roleAdd('shop')
    await auth.userGrantRole('ada', 'shop')
    await succeed(scene, ['role', 'grant-permission', 'shop', 'read', prefix, '--prefix'])
    await succeed(scene, ['role', 'grant-permission', 'shop', 'readwrite', `${prefix}1`])
    await auth.enable()
    const asAda = (...words: string[]): Promise<CliRun> =>
      nitrostate([...words, ...shared, '--user', 'ada'], '', mainPath, { NITROSTATE_PASSWORD: password })
    const words = revertWords(scene, '--rev', String(revision))
    const dry = await asAda(...words, '--dry-run')
    expect(dry.code === 0 && JSON.parse(dry.out).length === 2, dry.err)
    await expectRefusal(asAda(...words), 'PermissionDenied', /write/)
    const one = await asAda(
      ...words.map((word) => (word === prefix ? `${prefix}1` : word)).filter((word) => word !== '--prefix'),
    )
    expect(one.code === 0 && JSON.parse(one.out).created === 1, one.err)
    const left = await asAda('range', '--prefix', prefix, '--count', '-o', 'value')
    expect(Number(left.out) === keys.size - 1, `there are ${left.out}${left.err}`)
  })
}

function revertWords({ directory }: Scene, ...source: string[]): string[] {
  return ['snapshot', 'revert', '--prefix', prefix, ...source, '--work-dir', directory, '-o', 'json']
}

function run({ shared }: Scene, words: readonly string[]): Promise<CliRun> {
  return nitrostate([...words, ...shared])
}

async function succeed(scene: Scene, words: readonly string[]): Promise<string> {
  const { code, out, err } = await run(scene, words)
  expect(code === 0, `${words.join(' ')} ended with ${code}: ${err}`)
  return out
}

async function expectKeys({ client }: Scene, wanted: ReadonlyMap<string, string>): Promise<void> {
  let count = 0
  for await (const entry of client.store.entries({ prefix })) {
    expect(wanted.get(entry.keyText()) === entry.text(), `${entry.keyText()} is ${entry.text()}`)
    count++
  }
  expect(count === wanted.size, `the prefix has ${count} keys instead of ${wanted.size}`)
}
