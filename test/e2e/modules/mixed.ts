/**
 * Tests deployed programs in clusters whose members differ in Node version, or in their ability to run WebAssembly.
 */
import { isNitroError, messageOf } from '../../../base/index.ts'
import { counterModule, guestModule } from '../../support/wasm.ts'
import { commandOutput, runCommand } from '../draws/assertions.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, ScenarioContext, StartOptions } from '../harness/index.ts'
import { expectCountOnAll, founders, withCluster } from './setup.ts'

const nodes = (process.env['NODES'] ?? process.execPath).split(':')

/**
 * A module that stores values on which engines might disagree: the bits of a NaN, random numbers, recursion depth, and
 * leftovers of the previous call.
 */
const mixer = (step: number): Uint8Array =>
  guestModule(`
    (global $left (mut i64) (i64.const ${step}))
    (func $down (param $depth i64) (if (i64.ne (local.get $depth) (i64.const 0))
      (then (call $down (i64.sub (local.get $depth) (i64.const 1))))))
    (func $key (result i32 i32) (i32.const 0) (call $arg 'key' (i32.const 0) (i32.const 64)))
    (func (export "mix") (local $n f64)
      (local.set $n (f64.convert_i64_s (call $arg_int 'n')))
      (call $down (call $arg_int 'depth'))
      (global.set $left (i64.add (global.get $left) (i64.add (i64.load (i32.const 100)) (call $random))))
      (i64.store (i32.const 100) (i64.reinterpret_f64 (f64.div (f64.sqrt (local.get $n)) (local.get $n))))
      (call $put_int (call $key)
        (i64.add (i64.rotl (call $get_int (call $key)) (i64.const 7)) (i64.xor (global.get $left) (i64.load (i32.const 100)))))
      (call $return_int (i64.const ${step})))`)

export function versions({ report, directory }: ScenarioContext, isShort: boolean): Promise<void> {
  const total = isShort ? 5_000 : 100_000
  report.section('members on different versions of Node')
  return withCluster({ directory }, async (cluster) => {
    // The wrapper replaces the Node binary that the harness passes.
    for (const [at, name] of founders.entries())
      cluster.start(name, { wrapper: ['sh', '-c', 'shift; exec "$0" "$@"', nodes[at % nodes.length] as string] })
    await cluster.whole(founders)
    const { admin, programs } = await cluster.client(founders, 60_000)
    await report.check(`they have one hash after ${total} calls with deploys and rollbacks`, async () => {
      await admin.deployProgram('mixer', mixer(1))
      const answers = new Map<unknown, number>()
      let calls = 0
      let changes = 0
      const rounds = isShort ? 2 : 10
      const caller = async (): Promise<void> => {
        while (calls < total || changes < rounds) {
          const n = calls++
          const args = { key: `k${n % 100}`, n: (n % 7) - 3, depth: n % 500 === 0 ? (7 * n) % 13_000 : 1 }
          const answer = await programs.call('mixer', 'mix', args).catch((error: unknown) => {
            if (!isNitroError(error, 'ProgramError')) throw error
            return error.details['code']
          })
          answers.set(answer, (answers.get(answer) ?? 0) + 1)
        }
      }
      const calling = Promise.all(Array.from({ length: 200 }, caller))
      calling.catch(() => undefined)
      for (; changes < rounds; changes++) {
        const due = calls + total / rounds / 2
        await until('more calls are made', () => calls >= due, { everyMs: 20 })
        await (changes % 2 === 0 ? admin.deployProgram('mixer', mixer(2 + changes)) : admin.rollbackProgram('mixer'))
      }
      await calling
      const told = [...answers].map(([answer, count]) => `${String(answer)}: ${count}`).join(', ')
      expect(
        [1, 2, 'TooDeep'].every((answer) => answers.has(answer)),
        told,
      )
      await cluster.hashesAgree(founders)
      const hashes = (await commandOutput(cluster, 'hash -o value')).split('\n')
      expect(hashes.length === founders.length && new Set(hashes).size === 1, hashes.join('\n'))
      return `Node ${(await Promise.all(founders.map((name) => nodeOf(cluster, name)))).join(', ')}; answers ${told}`
    })
  })
}

async function nodeOf(cluster: Cluster, name: string): Promise<string | undefined> {
  const metrics = await (await fetch(`http://${cluster.at(name).address}/metrics`)).text()
  return /^nodejs_version_info.*major="(\d+)"/m.exec(metrics)?.[1]
}

/** Checks that each member rejects a deploy because the flag (feature gate) is not active. */
async function allRefuse(cluster: Cluster): Promise<void> {
  for (const name of founders) {
    const { admin } = await cluster.only(name)
    const outcome = await admin
      .deployProgram('counter', counterModule(), { timeoutMs: 10_000 })
      .catch((error: unknown) => error)
    expect(
      isNitroError(outcome, 'UnknownProgram') && outcome.message.includes('flag 8'),
      `${name}: ${messageOf(outcome)}`,
    )
  }
}

async function restart(cluster: Cluster, name: string): Promise<void> {
  await cluster.server(name).stop()
  cluster.start(name)
  await cluster.whole(founders)
}

async function deploysAndCounts(cluster: Cluster): Promise<void> {
  await until('flag 8 is in force', async () => (await cluster.status('n1'))?.active.includes('flag 8'))
  const { admin, programs } = await cluster.client()
  await admin.deployProgram('counter', counterModule())
  await programs.call('counter', 'add', { key: 'visits', by: 3 })
  await expectCountOnAll(cluster, 3)
}

const jitless: StartOptions = { environment: { NODE_OPTIONS: '--jitless' } }

export function unable({ report, directory }: ScenarioContext): Promise<void> {
  report.section("members that can't run WebAssembly")
  return withCluster({ directory }, async (cluster) => {
    for (const name of founders) cluster.start(name, name === 'n2' ? jitless : undefined)
    await cluster.whole(founders)
    await report.check('one with --jitless serves, holds flag 8 back and says why', async () => {
      const line = await cluster.server('n2').wrote(/^.*does not offer flag 8.*$/m)
      expect(line.includes('has no WebAssembly'), line)
      await (await cluster.only('n2')).store.put('n2', 'serves')
      expect((await cluster.status('n2'))?.offered.includes('flag 8') === false, 'it offers the flag')
    })
    await report.check('deploy is UnknownProgram at each, and status shows who lacks the flag', async () => {
      await allRefuse(cluster)
      const { out } = await runCommand(cluster, 'status')
      expect(out.match(/flag 8 held back$/gm)?.length === 1, out)
    })
    await report.check('it works once it is started as usual', async () => {
      await restart(cluster, 'n2')
      await deploysAndCounts(cluster)
    })
    await report.check('from then on, such a one refuses to start, and names the cause', async () => {
      await cluster.server('n3').stop()
      const server = cluster.start('n3', jitless)
      const { code } = await server.end()
      const last = server.tail(3)
      expect(
        code !== 0 && last.includes('has no WebAssembly') && /^error: .*can't run WebAssembly/m.test(last),
        `exit code ${code}\n${last}`,
      )
    })
    await report.check('and has lost nothing by that', async () => {
      await restart(cluster, 'n3')
      await expectCountOnAll(cluster, 3)
    })
  })
}
