/**
 * Tests successful and failing updates of a service under load, and the errors of `nitrostate run` when nothing can
 * run.
 */
import { createApp } from '../../../src/platform/service/index.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const callsMin = 1_000
const callers = 4

const saying = (word: string): Record<string, string> => ({
  'package.json': '{ "type": "module" }',
  'service.js': `import { createApp } from 'nitrostate/service'
await createApp().handle({ say: () => '${word}' + (process.env.MARK ?? '') }).run()`,
})

export function releases(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('releases')
  return withFixture(cluster, directory, 'releases', async (fixture) => {
    fixture.folder('shop', saying('one'))
    await report.check('without a runner, run says so at once, and the first runner starts it', async () => {
      await refused(fixture, 'run shop --instances 2', /NoRoom: no runner is there/)
      await fixture.runner('m1', ['--label', 'zone=a', '--memory', '1G'])
      await fixture.ready('shop', 2)
    })
    await updates(report, fixture, isShort)
    await report.check('a release that fits nowhere is NoRoom, with the reason of each host', async () => {
      await refused(fixture, 'run shop --name far --on zone=b', /NoRoom: .*m1.*zone/)
      const told = await refused(fixture, 'service update far --anywhere --memory 2G', /NoRoom: .*m1/)
      await fixture.ok('service remove far')
      return told
    })
    if (!isShort) await others(report, fixture)
  })
}

/** Runs a command that must fail, and returns its error line. */
export async function refused(
  fixture: RunnerFixture,
  line: string | readonly string[],
  pattern: RegExp,
): Promise<string> {
  const { code, out, err } = await fixture.run(line)
  expect(code === 1 && pattern.test(err), `nitrostate ${String(line)}: exit code ${code}\n${out}${err}`)
  return /^error: (.*)/m.exec(err)?.[1] ?? ''
}

/**
 * Calls the service continuously while `change` runs, and fails if any call fails. Returns the distinct answers, in
 * order.
 */
async function underCalls(
  fixture: RunnerFixture,
  change: () => Promise<unknown>,
): Promise<{ count: number; answers: string }> {
  await using app = createApp({ cluster: fixture.cluster.endpoints() })
  const answers = new Set([await app.call<string>('shop', 'say')])
  const failures: unknown[] = []
  let [count, isOver] = [0, false]
  const calling = Array.from({ length: callers }, async () => {
    while (!isOver || count < callsMin) {
      await app.call<string>('shop', 'say').then(
        (answer) => answers.add(answer),
        (error: unknown) => failures.push(error),
      )
      count++
      await sleep(5)
    }
  })
  try {
    await change()
  } finally {
    isOver = true
    await Promise.all(calling)
  }
  expect(failures.length === 0, `${failures.length} of ${count} calls have failed; the first: ${String(failures[0])}`)
  return { count, answers: [...answers].join() }
}

async function updates(report: Report, fixture: RunnerFixture, isShort: boolean): Promise<void> {
  const pids = async (): Promise<string> =>
    (await fixture.ready('shop', 2)).map(({ pid, release }) => `${pid} of ${release}`).join()
  const before = await pids()
  const failing = (name: string, files: Record<string, string>, pattern: RegExp): Promise<boolean> =>
    report.check(`${name} fails none of ${callsMin} calls, and the old release stays`, async () => {
      fixture.folder('shop', files)
      let told = ''
      const { count, answers } = await underCalls(
        fixture,
        async () => (told = await refused(fixture, 'run shop', pattern)),
      )
      const after = await pids()
      expect(answers === 'one' && after === before, `answers were ${answers}; ${before} ran before, and ${after} run`)
      return `${count} calls; ${told}`
    })
  const exiting = "console.error('no database'); process.exit(3)"
  await failing(
    'an update to code that exits',
    { 'service.js': exiting },
    /ReleaseFailed: .*\n(?: {2}\| .*\n)* {2}\| no database/,
  )
  const unbuilt = JSON.stringify({ scripts: { build: 'echo a bracket is missing; exit 2' } })
  await failing(
    'an update that can not be built',
    { 'package.json': unbuilt },
    /BuildFailed: .*\n(?: {2}\| .*\n)* {2}\| a bracket is/,
  )
  if (isShort) return
  await report.check('an update that holds fails no call, nor does going back', async () => {
    fixture.folder('shop', saying('two'))
    const { count, answers } = await underCalls(fixture, async () => {
      await fixture.ok('run shop')
      await fixture.ok('service update shop --to 1')
    })
    const last = await fixture.ok('-o json shop say')
    expect(answers === 'one,two' && last === '"one"', `answers were ${answers}, then ${last}`)
    return `${count} calls`
  })
}

async function others(report: Report, fixture: RunnerFixture): Promise<void> {
  const says = (word: string): Promise<unknown> =>
    until(`it says ${word}`, async () => (await fixture.ok('-o json shop say')) === `"${word}"`, { timeoutMs: 60_000 })
  await report.check('stop ends the processes, and start brings them back', async () => {
    await fixture.ok('service stop shop')
    expect(fixture.processes().length === 0, 'a process is left')
    await fixture.ok('service update shop --instances 1 --env MARK=!')
    expect(fixture.processes().length === 0, 'an update has started it')
    await fixture.ok('service start shop')
    await says('one!')
  })
  await report.check('--watch makes a release at each save, and goes on after one that fails', async () => {
    const watching = fixture.start('watch', 'run shop --watch')
    await says('two!')
    fixture.folder('shop', { 'service.js': 'half a line (' })
    await watching.wrote(/ReleaseFailed[^]*SyntaxError/)
    fixture.folder('shop', { 'nitrostate.json': '{ "instanses": 1 }' })
    await watching.wrote(/unknown key/)
    fixture.folder('shop', { ...saying('three'), 'nitrostate.json': '{}' })
    await says('three!')
    const { code } = await watching.stop()
    expect(code === 0, `it has ended with ${code}`)
    await fixture.ready('shop')
  })
  await report.check('a drained host hands its instances on without a failed call', async () => {
    await fixture.runner('m2')
    const { count } = await underCalls(fixture, () => fixture.ok('service host drain m1'))
    const hosts = fixture.processes().map(({ host }) => host)
    expect(String(hosts) === 'm2', `processes run on ${String(hosts)}`)
    await fixture.ok('service host resume m1')
    await fixture.ok('service update shop --instances each')
    await fixture.ready('shop', 2)
    return `${count} calls`
  })
  await report.check('drain warns of a service that fits nowhere else', async () => {
    await fixture.ok('service update shop --instances 1')
    await fixture.ok('service host drain m1')
    const { err } = await fixture.run('service host drain m2')
    expect(/warning: default\/shop: .*m2 is drained/.test(err), `it says: ${err}`)
  })
}
