/**
 * Applies one log to a bare state machine on each JavaScript runtime (host). Each must produce the same results and
 * state hash as this Node.
 *
 *   npm run hosts [-- --without deno,bun,chromium,workerd]
 *
 * Needs clang, lld and Debian's chromium. Deno, Bun and workerd are installed from npm into node_modules/.cache on the
 * first run. NODES lists more Node binaries, separated by colons. An unavailable host is a failure unless --without
 * excludes it.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { compiled, counters } from '../../bench/modules/compile.ts'
import { expect, main } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { edges, knownAnswers } from './edges.ts'
import { Project, runtimes } from './hosts.ts'
import type { Runtime } from './hosts.ts'
import { nameOf } from './install.ts'
import type { Part, Proof } from './proof.ts'

const { values } = scriptArgs('test/hosts/main.ts', { options: { without: { type: 'string', default: '' } } })
const without = values.without.split(',').filter(Boolean)
const unknown = without.find((name) => !['deno', 'bun', 'chromium', 'workerd'].includes(name))
if (unknown !== undefined) {
  process.stderr.write(`${unknown} is no host that can be left out; see --help\n`)
  process.exit(2)
}

await main('hosts', async ({ report, directory }) => {
  const project = new Project(directory, {
    c: [...compiled(counters.c, directory)],
    assemblyScript: [...compiled(counters.assemblyScript, directory)],
    edges: [...edges],
  })
  const proofOn = async (runtime: Runtime): Promise<Proof> => JSON.parse(await project.run(runtime, 'script')) as Proof

  report.section(`node ${process.version}`)
  const wanted = await proofOn([process.execPath])
  await report.check('the answers are those that the rules demand', () => {
    const { answers, hash } = partOf(wanted.deployed)
    const missing = knownAnswers.filter((answer) => !answers.includes(answer))
    expect(missing.length === 0, `never answered: ${missing.join('; ')}`)
    // The sum of the squares added to this key: 9,187 by each counter, and 2,303 after the rollback.
    expect(answers.at(-1) === 'counter.add: 20677', `the count after the rollback is ${answers.at(-1)}`)
    return `${answers.length} calls, ${hash}`
  })
  await checkNodes(report, project, () => [process.execPath], join(directory, 'node-data'))

  const agrees = (proof: () => Promise<Proof>): Promise<boolean> =>
    report.check('programs in code and modules give the same answers and hash', async () => {
      const { inCode, deployed } = await proof()
      compare(inCode, wanted.inCode)
      return compare(partOf(deployed), partOf(wanted.deployed))
    })
  const refuses = (where: string, proof: () => Promise<Proof>): Promise<boolean> =>
    report.check(`${where}, programs in code give the same, and a module's call is HostFailed`, async () => {
      const { inCode, deployed } = await proof()
      const failure = 'failure' in deployed ? deployed.failure : 'no failure'
      expect(failure === 'HostFailed', `the calls of modules ended with ${failure}`)
      return compare(inCode, wanted.inCode)
    })

  for (const [at, node] of (process.env['NODES']?.split(':') ?? []).entries()) {
    report.section(`node ${versionOf(node) ?? node}`)
    await agrees(() => proofOn([node]))
    await checkNodes(report, project, () => [node], join(directory, `node-${at}-data`))
  }
  for (const host of ['deno', 'bun'] as const) {
    if (without.includes(host)) continue
    report.section(nameOf(host))
    await agrees(() => proofOn(runtimes[host]()))
    await checkNodes(report, project, runtimes[host], join(directory, `${host}-data`))
  }
  if (!without.includes('chromium')) {
    const version = versionOf('chromium')
    report.section(version ?? 'chromium')
    const page = (policy: string) => (): Promise<Proof> => {
      expect(version !== undefined, 'chromium is not on the PATH; --without chromium leaves it out')
      return project.inChromium(policy)
    }
    await agrees(page("'self' 'wasm-unsafe-eval'"))
    await refuses('under a policy that forbids compiling', page("'self'"))
  }
  if (!without.includes('workerd')) {
    report.section(nameOf('workerd'))
    await refuses('in a worker', () => project.inWorkerd())
  }
  if (without.length > 0) report.note(`left out: ${without.join(', ')}`)
})

async function checkNodes(report: Report, project: Project, runtime: () => Runtime, dataDir: string): Promise<void> {
  const opens = async (found: string | null, count: number, ...args: string[]): Promise<void> => {
    const printed = await project.run(runtime(), 'node', ...args)
    expect(printed === JSON.stringify({ found, count, stored: String(count) }), `the node printed ${printed}`)
  }
  await report.check('a node in memory runs a deployed counter', () => opens(null, 1))
  await report.check('on disk, a put and a deployed counter survive a restart', async () => {
    await opens(null, 1, dataDir)
    await opens('hello', 2, dataDir)
  })
}

function partOf(deployed: Proof['deployed']): Part {
  expect('hash' in deployed, () => `the calls of modules ended with ${JSON.stringify(deployed)}`)
  return deployed
}

/** Compares results and state hash with the expected ones, and returns the hash. */
function compare({ answers, hash }: Part, wanted: Part): string {
  const at = wanted.answers.findIndex((answer, index) => answer !== answers[index])
  expect(at === -1, `call ${at} gave ${answers[at]}, and not ${wanted.answers[at]}`)
  expect(hash === wanted.hash, `the answers agree, but the hash is ${hash}, and not ${wanted.hash}`)
  return hash
}

function versionOf(program: string): string | undefined {
  const { status, stdout } = spawnSync(program, ['--version'], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}
