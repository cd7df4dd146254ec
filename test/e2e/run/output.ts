/** Tests the logs of services with large and malformed output, while the runner that copies it is killed. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { peakMemory } from './daemon.ts'
import { runProgram } from './programs.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const lines = 200_000

const numbering = `import { writeSync } from 'node:fs'
let count = 0
setInterval(() => {
  for (let more = 0; more < 100 && count < ${lines}; more++) writeSync(1, 'line ' + ++count + ' ' + 'x'.repeat(60) + '\\n')
}, 10)`

/** 150 MB. */
const flooding = `import { writeSync } from 'node:fs'
const block = ('y'.repeat(999) + '\\n').repeat(500)
let count = 0
setInterval(() => ++count <= 300 ? writeSync(1, block) : count === 301 && console.log('the end'), 20)`

const untidy = String.raw`import { writeSync } from 'node:fs'
writeSync(1, '\x1b]0;title\x07\x1b[2Jcleared\rover\n')
writeSync(1, Buffer.from([0x61, 0xff, 0xc3, 0x62, 0x0a]))
writeSync(1, '€'.repeat(100000) + '\n')
setInterval(() => {}, 1000)`

/** Skipped with `--short`. */
export async function output(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  if (isShort) return
  report.section('the output of services')
  await withFixture(cluster, directory, 'output', (fixture) => check(report, fixture))
}

async function check(report: Report, fixture: RunnerFixture): Promise<void> {
  let runner = await fixture.runner('m1', ['--label', 'size=big'])
  const logged = (name: string, text: string): Promise<true> =>
    until(`${name} has logged "${text}"`, async () => (await fixture.ok(`logs ${name} --tail 3`)).includes(text), {
      timeoutMs: 90_000,
    })
  const onDiskMb = (folder: string): number =>
    readdirSync(join(fixture.directory, folder)).reduce(
      (sum, file) => sum + statSync(join(fixture.directory, folder, file)).blocks / 2048,
      0,
    )

  await report.check(`none of ${lines} lines is lost or double over five kills of the runner`, async () => {
    await runProgram(fixture, 'numbers', 'worker', { code: numbering })
    for (let kill = 0; kill < 5; kill++) {
      await sleep(700 + 37 * kill)
      await runner.kill()
      runner = await fixture.runner('m1', ['--label', 'size=big'])
    }
    await logged('numbers', `line ${lines} `)
    const read = (await fixture.ok('logs numbers --tail all -o value')).split('\n')
    const wrong = read.findIndex((line, at) => line !== `line ${at + 1} ${'x'.repeat(60)}`)
    expect(wrong < 0 && read.length === lines, `${read.length} lines; line ${wrong + 1} is "${read[wrong]}"`)
  })
  await report.check('150 MB of output leave five files of 10 MiB, and little of the raw ones', async () => {
    await runProgram(fixture, 'flood', 'worker', { code: flooding })
    await logged('flood', 'the end')
    const [logsMb, rawMb] = [onDiskMb('m1/logs/default/flood'), onDiskMb('m1/instances')]
    expect(logsMb > 39 && logsMb < 51 && rawMb < 3, `logs ${logsMb} MiB, raw ${rawMb} MiB`)
    return `${logsMb.toFixed(0)} and ${rawMb.toFixed(1)} MiB`
  })
  await report.check('control characters, bytes that are no text and a line of 300 kB stay harmless', async () => {
    await runProgram(fixture, 'untidy', 'worker', { code: untidy })
    const shown = await fixture.ok('logs untidy')
    expect(!/[\0-\x09\x0b-\x1f]/.test(shown), 'a control character is printed')
    expect(shown.includes(String.raw`\u001b[2Jcleared\rover`) && shown.includes('a\uFFFD\uFFFDb'), shown.slice(0, 500))
    expect(shown.split('€').length - 1 === 100_000, 'the long line is not whole')
  })
  await report.check('the lines of two hosts are merged by time, and one that does not answer is named', async () => {
    const other = await fixture.runner('m2')
    await runProgram(fixture, 'site', 'port', { args: ['--instances', 'each'] })
    const read = await until('the lines of the hosts alternate', async () => {
      const all = (await fixture.ok('logs site --since 1h -o json'))
        .split('\n')
        .map((line) => JSON.parse(line) as Record<string, string>)
      return all.filter((line, at) => line['host'] !== all[at - 1]?.['host']).length > 4 && all
    })
    const times = read.map((line) => line['time'] ?? '')
    expect(String(times) === String(times.toSorted()), 'a line is out of order')
    other.signal('SIGSTOP')
    const { code, out, err } = await fixture.run('logs site --timeout 5s')
    expect(code === 5 && out.includes(' m1/') && err.startsWith('m2 does not answer'), `exit code ${code}: ${err}`)
  })
  await report.check('after all this, the runner starts 16 more instances', async () => {
    await fixture.ok('service remove site --no-wait')
    await fixture.ok('service host drain m2 --no-wait')
    await runProgram(fixture, 'many', 'worker', {
      args: ['--instances', '16', '--on', 'size=big', '--memory', '64M', '--', 'sleep', '3600'],
    })
    return peakMemory(runner)
  })
}
