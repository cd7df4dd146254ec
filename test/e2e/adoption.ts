/**
 * Three replicas of the previous release are updated, rolled back, updated again, and then adopt BullMQ in one rolling deploy.
 * Needs the packed release and npm's registry (see `../compat/builds.ts`).
 */
import { join } from 'node:path'
import { connect } from '../../src/client/index.ts'
import { installed, packedPrevious } from '../compat/builds.ts'
import { TestProcess, expect, freePorts, main, nitrostate, root, until } from './harness/index.ts'

const names = ['a', 'b', 'c']
const wayBackEnded = 'the way back to 0.5.0 has ended'

await main('adoption', async ({ report, directory }) => {
  const { path: old } = await installed(join(directory, 'released'), packedPrevious().archive, [])
  const ports = await freePorts(names.length)
  const peers = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[at]}`]))
  const endpoints = Object.values(peers)
  const running = new Map<string, TestProcess>()

  function start(name: string, build: string, use: string): TestProcess {
    const script = join(root, 'test/e2e/adoption/replica.ts')
    const args = ['--import', 'tsx', script, build, name, join(directory, name), JSON.stringify(peers), use]
    running.set(name, new TestProcess(process.execPath, args, { cwd: root }))
    return running.get(name)
  }
  /** Resolves with the line in which the replica says how its start has ended. */
  async function replace(name: string, build: string, use: string): Promise<string> {
    await running.get(name)?.stop()
    const replica = start(name, build, use)
    const outcome = /^(?:is up|could not start: .*)$/m
    await replica.wrote(outcome)
    return outcome.exec(replica.err)[0]
  }
  async function deploy(build: string, use: string): Promise<void> {
    for (const name of names) {
      const outcome = await replace(name, build, use)
      expect(outcome === 'is up', `${name} ${outcome}`)
    }
  }
  const command = async (...words: string[]) => {
    const { code, out, err } = await nitrostate([...words, '--endpoints', endpoints.join(), '--timeout', '60s'])
    expect(code === 0, `"${words.join(' ')}" ends with ${code}: ${err}`)
    return out
  }

  await Promise.all(names.map((name) => start(name, old, 'none').wrote(/is up/)))
  await using client = await connect({ endpoints, timeoutMs: 60_000 })
  const isFlagOn = async () => (await client.admin.status()).active.includes('flag 27')

  report.section('beside the previous release')
  await report.check('a client that asks a member of that release is told to update first', async () => {
    const error = await client.programs.call('nitro bullmq', 'add', '[]').catch((thrown) => thrown)
    expect(error.code === 'UnsupportedVersion' && /update every member/.test(error.message), String(error))
  })
  await report.check('so is the first updated replica, with the names of the others', async () => {
    const outcome = await replace('a', root, 'all')
    expect(/UnsupportedVersion: nitro bullmq is not offered by b, c: update every member/.test(outcome), outcome)
  })
  await report.check('an update whose replicas only read from BullMQ is rolled back', async () => {
    await deploy(root, 'reads')
    expect(!(await isFlagOn()), 'the flag is on')
    await deploy(old, 'none')
  })

  report.section('after the update')
  await report.check('while a member is away, the error names it', async () => {
    await deploy(root, 'none')
    await running.get('c').stop()
    const outcome = await replace('a', root, 'impatient')
    expect(/c is away/.test(outcome), outcome)
    await replace('c', root, 'none')
    expect(!(await isFlagOn()), 'the flag is on')
  })
  await report.check('one rolling deploy adopts BullMQ, and its first call ends the way back', async () => {
    const witness = running.get('c')
    await deploy(root, 'all')
    expect(witness.err.includes(wayBackEnded), witness.tail())
    const sent = async () => (await client.store.range({ prefix: 'sent/welcome/', countOnly: true })).count
    await until('the jobs have run', async () => (await sent()) === names.length)
  })
  await report.check('that deploy is rolled back, and the replicas replay its calls', async () => {
    await running.get('b').kill()
    await replace('b', root, 'none')
    await deploy(root, 'none')
    await command('status', '--cluster', '--check')
  })
  await report.check('the command line shows the program, and grants it to a role', async () => {
    const listed = JSON.parse(await command('program', 'list', '-o', 'json'))
    expect(JSON.stringify(listed).includes('"name":"nitro bullmq","version":1'), JSON.stringify(listed))
    expect((await command('status')).includes('nitro bullmq 1'), 'the status lacks it')
    await command('role', 'add', 'jobs')
    await command('role', 'grant-permission', 'jobs', 'write', 'nitro bullmq', '--program')
    await command('role', 'grant-permission', 'jobs', 'read', 'nitro/bullmq/', '--prefix')
    const role = await command('role', 'get', 'jobs')
    expect(role.includes('nitro bullmq'), role)
    await command('role', 'revoke-permission', 'jobs', 'nitro bullmq', '--program')
  })
  await report.check('the previous release refuses the data', async () => {
    await running.get('a').stop()
    const replica = start('a', old, 'none')
    const { code } = await replica.end()
    expect(code !== 0 && /Unsupported(?:Version|Format)/.test(replica.err), replica.tail())
    return /the cluster runs .*/.exec(replica.err)?.[0] ?? replica.tail()
  })
  await report.check('a recovery replays the calls, and its backup names the program', async () => {
    await replace('a', root, 'all')
    for (const replica of running.values()) await replica.kill()
    const backup = join(directory, 'recovered.snap')
    const recovery = await nitrostate(['member', 'recover', join(directory, 'a'), '--save', backup])
    expect(recovery.code === 0, recovery.err)
    const { out, err } = await nitrostate(['snapshot', 'verify', backup])
    expect(out.includes('nitro bullmq 1'), out + err)
  })
  for (const replica of running.values()) await replica.kill()
})
