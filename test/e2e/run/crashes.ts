/**
 * Kills services, nodes and runners, singly and all at once. Afterwards each desired instance must run exactly once,
 * and nothing else may run.
 */
import { spawn } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { InstanceRecord } from '../../../src/platform/runner/index.ts'
import { atExit, expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { Daemon } from './daemon.ts'
import { expectOnlyReported, runProgram } from './programs.ts'
import { withFixture, signal } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const wanted = { greeter: 2, job: 1 }

export function crashes(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('kill -9 of services, nodes and runners')
  return withFixture(cluster, directory, 'crashes', (fixture) => check(report, fixture, isShort))
}

/** Waits until all instances are ready in live processes, and fails if there are other processes. */
async function waitForDesiredState(fixture: RunnerFixture): Promise<void> {
  await until('the reports are of processes that run', async () => {
    const reports = await Promise.all(Object.entries(wanted).map(([name, count]) => fixture.ready(name, count)))
    const running = new Set(fixture.processes().map(({ pid }) => pid))
    return reports.flat().every(({ pid }) => running.has(pid))
  })
  await expectOnlyReported(fixture)
}

async function killAll(fixture: RunnerFixture, name?: string): Promise<void> {
  const doomed = new Set(fixture.processes(name).map(({ pid }) => pid))
  for (const pid of doomed) signal(pid, 'SIGKILL')
  await until('they are gone', () => !fixture.processes(name).some(({ pid }) => doomed.has(pid)), { everyMs: 10 })
}

async function check(report: Report, fixture: RunnerFixture, isShort: boolean): Promise<void> {
  const { cluster } = fixture
  let runner: Daemon = await fixture.runner('m1')
  const recordPath = (name: string, instance: number): string =>
    join(fixture.directory, `m1/instances/default.${name}.${instance}.json`)
  await Promise.all([
    runProgram(fixture, 'greeter', 'app', { args: ['--instances', '2'] }),
    runProgram(fixture, 'job', 'worker'),
  ])

  await report.check('a service is started again, and the child that it had is gone', async () => {
    const [{ pid } = { pid: 0 }] = await fixture.ready('job')
    signal(pid, 'SIGKILL')
    await until('it is noticed', async () => (await fixture.reports('job'))[0]?.restarts === 1)
    if (!isShort) await waitForDesiredState(fixture)
    const [after] = await fixture.reports('job')
    expect(after?.last?.signal === 'SIGKILL', `the report is ${JSON.stringify(after)}`)
    expect(!fixture.processes().some(({ group }) => group === pid), 'its child still runs')
  })
  if (!isShort) {
    await report.check('the death of the leading node restarts nothing', async () => {
      const before = String(fixture.processes().map(({ pid }) => pid))
      const leader = await cluster.whole(cluster.running)
      await cluster.server(leader).kill()
      await cluster.whole(cluster.running)
      await sleep(3_000)
      await waitForDesiredState(fixture)
      cluster.start(leader)
      await cluster.whole(cluster.running)
      expect(String(fixture.processes().map(({ pid }) => pid)) === before, 'other processes run')
    })
    await report.check('a service that dies while no node runs is started again', async () => {
      const names = cluster.running
      await Promise.all(names.map((name) => cluster.server(name).kill()))
      await killAll(fixture, 'job')
      await until('it runs', () => fixture.processes('job').length === 2)
      await cluster.startWhole(names)
      await waitForDesiredState(fixture)
    })
  }
  await report.check('after the death of everything at once, and a new start, what is wanted runs once', async () => {
    const names = cluster.running
    await Promise.all([runner.kill(), ...names.map((name) => cluster.server(name).kill())])
    await killAll(fixture)
    runner = fixture.startRunner('m1')
    await cluster.startWhole(names)
    await runner.wrote(/the runner is ready/)
    await waitForDesiredState(fixture)
  })

  const kills = isShort ? 2 : 20
  await report.check(
    `a runner that is killed ${kills} times while it starts services leaves no second copy`,
    async () => {
      await runner.kill()
      let caught = 0
      for (let kill = 0; kill < kills; kill++) {
        await killAll(fixture, 'greeter')
        runner = fixture.startRunner('m1')
        const first = await until('it starts a process', () => fixture.processes('greeter')[0], { everyMs: 0 })
        await runner.kill()
        const path = recordPath('greeter', first.instance)
        const isUnrecorded = (JSON.parse(readFileSync(path, 'utf8')) as InstanceRecord).mark.pid !== first.pid
        caught += Number(isUnrecorded)
        // A kill rarely falls between starting a process and recording it, so every second round emulates that by
        // removing the record.
        if (kill % 2 === 1) rmSync(path)
        runner = await fixture.runner('m1')
        await fixture.ready('greeter', 2)
        await waitForDesiredState(fixture)
        await runner.kill()
      }
      return `${caught} kills came before the record by themselves`
    },
  )

  await report.check('a process that has the pid of a dead service is left alone', async () => {
    // Pid reuse cannot be forced, so the record gets the pid of an unrelated process that leads a group, as services
    // do.
    const stranger = spawn('sleep', ['3600'], { detached: true, stdio: 'ignore' })
    const endStranger = atExit(() => void stranger.kill('SIGKILL'))
    try {
      const [{ instance } = { instance: 0 }] = fixture.processes('greeter')
      await killAll(fixture, 'greeter')
      const record = JSON.parse(readFileSync(recordPath('greeter', instance), 'utf8')) as InstanceRecord
      writeFileSync(
        recordPath('greeter', instance),
        JSON.stringify({ ...record, mark: { ...record.mark, pid: stranger.pid } }),
      )
      runner = await fixture.runner('m1', ['--end-services'])
      await waitForDesiredState(fixture)
      runner.closeInput()
      await runner.ended
      expect(stranger.exitCode === null && stranger.signalCode === null, `it has got ${stranger.signalCode}`)
    } finally {
      endStranger()
    }
  })
  await report.check('with --end-services nothing is left when the parent of the runner has gone', async () => {
    expect(runner.exited?.code === 0, `the runner has ended with ${JSON.stringify(runner.exited)}`)
    expect((await fixture.reports()).length === 0, 'reports are left')
    await expectOnlyReported(fixture)
  })
}
