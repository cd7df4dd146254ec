/** Tests that the program behind a start script gets SIGTERM once, and has time to finish. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { RunningProcess } from '../deploy/processes.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from './fixture.ts'

/** A second signal kills it. If it is single, it ends by looking whether the process that holds its lock still runs. */
const server = (notes: string) => `const fs = require('node:fs')
const note = (what) => fs.appendFileSync(${JSON.stringify(notes)}, what + ' ')
const leader = fs.readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ')[2]
const isUnguarded = () => process.env.NITROSTATE_TOKEN && !fs.existsSync('/proc/' + leader)
process.once('SIGTERM', () => setTimeout(() => { note(isUnguarded() ? 'unguarded' : 'drained'); process.exit() }, 1000))
require('node:net').createServer().listen(process.env.PORT, '127.0.0.1', () => note('up'))`

/** Forwards the signal as the real one does on a busy machine. */
const crossEnv = `const child = require('node:child_process').spawn('node', ['server.js'], { stdio: 'inherit' })
process.on('SIGTERM', () => setTimeout(() => child.kill(), 200))`

const scripts = ['true && A=1 node server.js --port $PORT', 'A=1 node cross-env.js', 'npm run serve', 'sh start.sh']

export function startScripts(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('start scripts')
  return withFixture(cluster, directory, 'start-scripts', async (fixture) => {
    await fixture.runner('m1')
    const notes = join(fixture.directory, 'notes')
    const expectDrained = () => {
      const noted = readFileSync(notes, 'utf8')
      rmSync(notes)
      expect(noted === 'up drained ', `the program noted: ${noted}`)
    }
    for (const [at, start] of scripts.entries()) {
      const name = `site${at}`
      const folder = fixture.folder(name, {
        'package.json': JSON.stringify({ scripts: { start, serve: 'node server.js' } }),
        '.npmrc': 'update-notifier=false',
        'server.js': server(notes),
        'cross-env.js': crossEnv,
        'start.sh': 'node server.js\necho ended',
      })
      for (const flag of ['--no-single', '--single']) {
        await report.check(`"${start}" under a runner, with ${flag}`, async () => {
          await fixture.ok(['run', folder, flag])
          await fixture.ok(['service', 'stop', name])
          expectDrained()
        })
      }
      await report.check(`"${start}" after service build`, async () => {
        await fixture.ok(['service', 'build', folder, `${folder}-built`])
        const env = { ...fixture.environment, PORT: '0' }
        const first = new RunningProcess({ words: [`${folder}-built/start`], env }, `${folder}.log`)
        await until('the program is up', () => existsSync(notes))
        await first.stop()
        expectDrained()
      })
    }
  })
}
