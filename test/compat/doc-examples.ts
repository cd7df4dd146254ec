/**
 * Checks the code blocks in the user docs of the previous release. After the upgrade steps, none may have a type error with this build
 * that it does not have with the release, and each must run as far as it does with the release.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { TestProcess, expect, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { linkPackages, run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { expectIntended } from './differences.ts'
import { examplesOf } from './doc-examples/extract.ts'
import type { Example } from './doc-examples/extract.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'
import { userPages } from './user-docs.ts'

interface CompileError {
  readonly file: string
  readonly code: number
  readonly message: string
}

/** How far an example gets, from worst to best. */
const outcomes = ['fails', 'waits', 'ends'] as const
type Outcome = (typeof outcomes)[number]

const scripts = join(root, 'test/compat/doc-examples')
/** The packages that the examples import, besides ours and its peers. */
const imported = [
  ...['zod', 'keyv', 'cache-manager', 'rate-limiter-flexible', 'socket.io', 'socket.io-adapter', 'react'],
  ...['express', 'express-session', 'express-rate-limit', '@types/express', '@types/express-session', '@types/react'],
  ...['fastify', '@fastify/cookie', '@fastify/session', '@fastify/rate-limit', '@opentelemetry/sdk-trace-node'],
  ...['@nestjs/common', '@nestjs/core', 'y-websocket', '@hocuspocus/provider'],
]
const namesAnotherHost = /'\w+:\/\/(?!localhost|127\.)|'(?!127\.0\.0\.1|0\.0\.0\.0)[\w.:-]+:\d{2,5}\b/
const inOwnNetwork = ['--net', '--map-root-user', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
const PATH = `${process.env['PATH']}:/usr/sbin:/sbin`
/** Many examples wait most of the time. */
const workers = 4
const secret = '0123456789abcdef'.repeat(4)
/** The variables that the docs tell their readers to set. */
const variables = {
  JOIN_SECRET: secret,
  SESSION_SECRET: secret,
  DISCOVER: '127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413',
  PORT: '3000',
}

const folderOf = ({ project }: Build): string => join(project, 'doc-examples')

export async function docExamples(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('the code blocks in the user docs of the release')
  const { released, current } = builds
  const [originals, examples] = [released, current].map((build) => extract(released, build))
  await report.check('they have no new type errors', async () => {
    const [before, after] = await Promise.all([compile(released, originals), compile(current, examples)])
    const count = (errors: readonly CompileError[], { file, code }: CompileError): number =>
      errors.filter((error) => error.file === file && error.code === code).length
    const added = after.filter((error) => count(after, error) > count(before, error))
    expectIntended(
      'what compiles',
      added.map(({ file, message }) => `${file}: ${message}`),
    )
    const clean = examples.length - new Set(before.map(({ file }) => file)).size
    expect(clean > examples.length / 2, `only ${clean} examples compile with the release: ${JSON.stringify(before)}`)
    return `${examples.length} examples, of which ${clean} have no error with the release`
  })
  if (spawnSync('unshare', [...inOwnNetwork, 'true'], { env: { PATH } }).status !== 0)
    return report.note(
      'left out: running them needs Linux, "unshare" of util-linux, "ip" of iproute2, and user namespaces',
    )
  const runnable = examples.filter(({ code }) => code.includes("from 'nitrostate") && !namesAnotherHost.test(code))
  await runAll(report, builds, runnable, directory)
}

function extract(release: Build, build: Build): Example[] {
  const steps = stepsUpTo(build.version)
  return userPages(release.path).flatMap((page) => examplesOf(page, readUpgraded(release.path, page, steps)))
}

async function compile(build: Build, examples: readonly Example[]): Promise<CompileError[]> {
  const folder = folderOf(build)
  for (const { file, code } of examples) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), code)
  }
  linkPackages(folder, imported)
  cpSync(join(scripts, 'run.mjs'), join(folder, 'run.mjs'))
  const args = [join(scripts, 'compile.mjs'), folder, ...examples.map(({ file }) => file)]
  return JSON.parse(await run(process.execPath, args, folder))
}

async function runAll(report: Report, builds: Builds, examples: readonly Example[], directory: string): Promise<void> {
  let ended = 0
  const compare = async (file: string): Promise<string | void> => {
    const [outcome, output] = await start(builds.current, file, directory)
    if (outcome === 'ends') return void ended++
    const [former] = await start(builds.released, file, directory)
    if (outcomes.indexOf(outcome) < outcomes.indexOf(former)) expectIntended('it', [`${file} ${outcome}: ${output}`])
    return `it ${outcome}, and with the release it ${former}: ${output}`
  }
  const waiting = examples.values()
  const work = async (): Promise<void> => {
    for (const { file } of waiting) await report.check(`${file} runs as far as it did`, () => compare(file))
  }
  await Promise.all(Array.from({ length: workers }, work))
  await report.check('most of them reach their end', () => {
    expect(ended > examples.length / 2, `only ${ended} of ${examples.length} do`)
    return `${ended} of ${examples.length}`
  })
}

/** Runs an example in an empty folder. Resolves with its outcome, and the first error that it printed. */
async function start(build: Build, file: string, directory: string): Promise<readonly [Outcome, string]> {
  const cwd = mkdtempSync(join(directory, 'example-'))
  const script = join(folderOf(build), 'out', file.replace(/\.ts$/, '.js'))
  const args = [...inOwnNetwork, process.execPath, join(folderOf(build), 'run.mjs'), script]
  const environment = {
    PATH,
    HOME: cwd,
    NODE_COMPILE_CACHE: join(directory, 'cache'),
    ...variables,
  }
  const example = new TestProcess('unshare', args, { cwd, environment, timeoutMs: 120_000 })
  example.closeInput()
  const { code } = await example.ended
  if (code !== 0) return ['fails', /^\w*Error\b.*/m.exec(example.err)?.[0] ?? example.tail(1)]
  return [example.out.includes('The example has reached its end.') ? 'ends' : 'waits', example.tail(1)]
}
