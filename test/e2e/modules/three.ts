/**
 * Tests a deployed counter program, written in C, on three servers: the manual's commands, a crash of all servers, a
 * new member, and a backup.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../compat/builds.ts'
import { commandOutput, runCommand } from '../draws/assertions.ts'
import { expect, isBft, nitrostate, root, until } from '../harness/index.ts'
import type { Cluster, Report, ScenarioContext } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'
import { expectCountOnAll, founders, metric, withCluster } from './setup.ts'

const add = `#include "nitro.h"

METHOD(add) {
  char key[64];
  int length = arg("key", key, sizeof key);
  i64 count = get_int(key, length) + arg_int("by");
  if (count < 0) fail("Negative");
  put_int(key, length, count);
  return_int(count);
}
`
const count = `
METHOD(count) {
  char key[64];
  return_int(get_int(key, arg("key", key, sizeof key)));
}
`

/** Compiles `counter.wasm`, and returns its path. */
async function buildCounter(directory: string, source: string): Promise<string> {
  writeFileSync(join(directory, 'counter.c'), source)
  const flags = ['--target=wasm32', '-Os', '-nostdlib', '-Wl,--no-entry,--stack-first', '-I', join(root, 'guest')]
  await run('clang', [...flags, 'counter.c', '-o', 'counter.wasm'], directory)
  return join(directory, 'counter.wasm')
}

async function prints(cluster: Cluster, line: string, wanted: string | RegExp, exitCode = 0): Promise<void> {
  const { code, out, err } = await runCommand(cluster, line)
  const said = exitCode === 0 ? (out + err).trimEnd() : (err.split('\n')[0] ?? '')
  const fits = typeof wanted === 'string' ? said === wanted : wanted.test(said)
  expect(code === exitCode && fits, `nitrostate ${line}: exit code ${code}\n${out}${err}`)
}

export async function three({ report, directory }: ScenarioContext): Promise<void> {
  report.section('a counter in C on three servers')
  const backup = join(directory, 'backup.snap')
  await withCluster({ directory, others: ['n4'] }, async (cluster) => {
    await cluster.startWhole(founders)
    await commands(report, cluster, directory)
    await report.check('after kill -9 of all, both kept versions are there', async () => {
      await Promise.all(founders.map((name) => cluster.server(name).kill()))
      await cluster.startWhole(founders)
      await prints(cluster, 'program call counter add key=visits by=1', '2')
      await prints(cluster, 'program rollback counter', 'counter 4: the module of 2')
      await expectCountOnAll(cluster, 2)
    })
    await report.check('a member that joins later answers the same', async () => {
      if (!isBft()) await (await cluster.client(founders)).admin.addMember('n4', cluster.at('n4').address)
      cluster.start('n4', { join: founders })
      await (isBft() ? cluster.changeMembers('add', ['n4']) : cluster.voter('n4', founders))
      await expectCountOnAll(cluster, 2)
      return cluster.hashesAgree(cluster.running)
    })
    await commandOutput(cluster, `snapshot save ${backup}`)
  })
  await withCluster({ directory: join(directory, 'restored') }, async (cluster) => {
    await report.check('a backup restores both modules', async () => {
      const shared = firstRevisionFlags()
      // The options after name, directory, address and peers are only for a server.
      const restore = (name: string) =>
        nitrostate(['snapshot', 'restore', backup, ...cluster.command(name).slice(0, 8), ...shared])
      for (const { code, err } of await Promise.all(cluster.founders.map(restore))) expect(code === 0, err)
      await cluster.startWhole(founders)
      await expectCountOnAll(cluster, 2)
      const { admin, programs } = await cluster.client()
      const { version, methods } = await admin.rollbackProgram('counter')
      const sum = await programs.call('counter', 'add', { key: 'visits', by: 1 })
      expect(`${version} ${methods.join()}` === '5 add' && sum === 3, JSON.stringify({ version, methods, sum }))
    })
    await report.check('remove takes the program, and leaves its keys', async () => {
      await prints(cluster, 'program remove counter', 'Removed counter; its keys stay.')
      await prints(cluster, 'program call counter add key=visits by=1', /^error: UnknownProgram: /, 3)
      await prints(cluster, 'get counter/visits', '3')
    })
  })
}

async function commands(report: Report, cluster: Cluster, directory: string): Promise<void> {
  await report.check('deploy, call, rollback and list print what the manual says, without a restart', async () => {
    const file = await buildCounter(directory, add)
    const bytes = readFileSync(file).length
    await prints(cluster, `program deploy ${file}`, 'counter 1: add')
    await prints(cluster, 'program call counter add key=visits by=1', '1')
    await prints(cluster, 'program call counter add key=visits by=-5', 'error: ProgramError: counter.add: Negative', 1)
    await prints(
      cluster,
      `program deploy ${await buildCounter(directory, add + count)}`,
      'counter 2: add, count; replaces 1',
    )
    await expectCountOnAll(cluster, 1)
    await prints(cluster, 'program rollback counter', 'counter 3: the module of 1')
    await prints(cluster, 'program list', /^NAME +VERSION +SIZE +METHODS\ncounter +3 +\d+B +add$/)
    return `the first module has ${bytes} bytes`
  })
  await report.check('each member has metrics of the program', async () => {
    for (const name of founders) {
      const of = (what: string, labels = ''): Promise<number> =>
        metric(cluster, name, `nitrostate_program_${what}_total{program="counter"${labels}`)
      await until(`${name} counts two calls and a query`, async () => (await of('calls')) === 3)
      expect((await of('calls', ',outcome="failed"')) === 1, `${name} has not counted the failure`)
      expect((await of('fuel')) > 0 && (await of('time_seconds')) > 0, `${name} has no fuel or time`)
    }
  })
}
