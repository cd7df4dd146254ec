/**
 * Compiles the frozen user programs in `programs/VERSION`, runs them with a release and with this build, and compares
 * their output.
 */
import { cpSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { isSince, linkPackages, run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { options } from './programs.ts'

/** A frozen program that takes a mode, a directory and addresses. */
export interface Program {
  readonly builds: Builds
  /** Its path without the extension, such as `0.3.0/state`. Those of 0.2.0 leave the version out: `engine/cluster`. */
  readonly name: string
  /** Members keep their addresses, so every run on the same data gets the same ones. */
  readonly addresses: readonly string[]
}

const folder = join(root, 'test/compat/programs')
const startsWithVersion = /^\d+\.\d+\.\d+/
const compilations = new Map<Builds, Promise<unknown>>()

/** Type-checks and compiles the programs of a release and of earlier ones against both packages, once for each release. */
export function compile(builds: Builds): Promise<unknown> {
  const versions = readdirSync(folder).filter((name) => startsWithVersion.test(name) && isSince(name, builds))
  const compilation =
    compilations.get(builds) ??
    Promise.all([builds.released, builds.current].map((build) => compileIn(build, versions)))
  compilations.set(builds, compilation)
  return compilation
}

async function compileIn({ project }: Build, versions: readonly string[]): Promise<void> {
  const copy = join(project, 'frozen')
  for (const version of versions) cpSync(join(folder, version), join(copy, version), { recursive: true })
  linkPackages(copy, ['zod', 'keyv', 'fastify', '@fastify/cookie', '@fastify/session', '@opentelemetry/sdk-trace-node'])
  writeFileSync(join(copy, 'tsconfig.json'), JSON.stringify({ ...options, include: ['**/*.ts'] }))
  await run(process.execPath, [join(project, 'node_modules/typescript/lib/tsc.js'), '-p', copy], copy)
}

/** The path of a compiled program. */
export function scriptOf({ project }: Build, name: string): string {
  return join(project, 'frozen/out', startsWithVersion.test(name) ? '' : '0.2.0', `${name}.js`)
}

/** Compiles the programs, and takes free addresses for one of them. */
export async function prepare(builds: Builds, name: string, members: number): Promise<Program> {
  await compile(builds)
  return { builds, name, addresses: (await freePorts(members)).map((port) => `127.0.0.1:${port}`) }
}

/** Runs a program with one build and resolves with what it printed. In the mode `kill` it must end by SIGKILL. */
export function start({ name, addresses }: Program, build: Build, mode: string, directory: string): Promise<string> {
  const args = [scriptOf(build, name), mode, directory, ...addresses]
  return run(process.execPath, args, build.project, mode === 'kill' ? 'SIGKILL' : 0)
}

/** Lets a program read what the release wrote into `directory`, with each build in turn. */
export function readWithBoth(program: Program, mode: string, directory: string): Promise<string> {
  const read = (build: Build, copy: string): Promise<string> => start(program, build, mode, copy)
  return compareReadings(program.builds, program.name, directory, read)
}

/** Runs a program on this build alone, so that its writing half is known to work there, too. */
export async function writeAndRead(program: Program, directory: string): Promise<void> {
  const { current } = program.builds
  await start(program, current, 'close', directory)
  expectKnownLines('this build', await start(program, current, 'read', directory), program.name)
}

/**
 * Checks every form in which members store their data. The program must have the modes `close`, `kill`, `read` and
 * `restore`. The release's data stays in the folders `closed` and `killed`.
 */
export async function checkStoredForms(report: Report, program: Program, directory: string): Promise<void> {
  const { released } = program.builds
  const closed = join(directory, 'closed')
  const killed = join(directory, 'killed')
  await report.check('they open from the state database', async () => {
    await start(program, released, 'close', closed)
    return readWithBoth(program, 'read', closed)
  })
  await report.check('they open from a backup', () => readWithBoth(program, 'restore', closed))
  await report.check('they open from the log after a kill before any flush', async () => {
    await start(program, released, 'kill', killed)
    return readWithBoth(program, 'read', killed)
  })
  await report.check('the program does the same when a single node of this build writes', () =>
    writeAndRead({ ...program, addresses: program.addresses.slice(0, 1) }, join(directory, 'own')),
  )
}

/** Gives each build a copy of `directory` to read, and compares what they print. */
export function compareReadings(
  builds: Builds,
  name: string,
  directory: string,
  read: (build: Build, copy: string) => Promise<string>,
): Promise<string> {
  return compareOutputs(builds, name, (build) => {
    const copy = mkdtempSync(`${directory}-${build === builds.released ? 'released' : 'current'}-`)
    cpSync(directory, copy, { recursive: true, verbatimSymlinks: true })
    return read(build, copy)
  })
}

/** The release must print the expected lines, and this build must print the same as the release. */
export async function compareOutputs(
  { released, current }: Builds,
  name: string,
  print: (build: Build) => Promise<string>,
): Promise<string> {
  const before = await print(released)
  expectKnownLines('the release itself', before, name)
  expectSameLines('this build', linesOf(await print(current)), linesOf(before))
  return `${linesOf(before).length} lines are the same`
}

/** Compares with `expected/NAME.txt`, which leaves out the lines that begin with `~`, since they differ between runs. */
export function expectKnownLines(reader: string, printed: string, name: string): void {
  const expected = linesOf(readFileSync(join(root, 'test/compat/expected', `${name}.txt`), 'utf8'))
  const steady = linesOf(printed).filter((line) => !line.startsWith('~'))
  expectSameLines(reader, steady, expected)
}

function linesOf(text: string): string[] {
  return text.trimEnd().split('\n')
}

/** Fails with the first line that differs. */
export function expectSameLines(reader: string, found: readonly string[], expected: readonly string[]): void {
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    const [is = 'nothing more', was = 'nothing more'] = [found[at], expected[at]]
    expect(is === was, `${reader} reads\n${is}\ninstead of\n${was}`)
  }
}
