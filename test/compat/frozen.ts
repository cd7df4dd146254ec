/**
 * Compiles the frozen user programs in `programs/VERSION`, runs them with a release and with this build, and compares
 * their output. This build gets them after the upgrade steps of the intended breaks.
 */
import { cpSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { isSince, linkPackages, run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { expectIntended, lineDifferences } from './differences.ts'
import { copyUpgraded, stepsUpTo } from './upgrade-steps.ts'

/** A frozen program that takes a mode, a directory and addresses. */
export interface Program {
  readonly builds: Builds
  /** Its path without the extension, such as `0.3.0/state`. Those of 0.2.0 leave the version out: `engine/cluster`. */
  readonly name: string
  /** Members keep their addresses, so every run on the same data gets the same ones. */
  readonly addresses: readonly string[]
  /** For a program that takes it after the addresses: the highest flag with which it writes. */
  readonly lastFlag?: number
}

const folder = join(root, 'test/compat')
/** The packages that the programs import, besides ours and its peers. */
const imported = [
  'zod',
  'keyv',
  'fastify',
  '@fastify/rate-limit',
  'rate-limiter-flexible',
  '@opentelemetry/sdk-trace-node',
  // A newer copy of the API would ignore what the SDK has registered through this one.
  '@opentelemetry/api',
]
const compilerOptions = {
  strict: true,
  target: 'ES2022',
  lib: ['ES2023', 'ESNext.Disposable'],
  module: 'NodeNext',
  types: ['node'],
  skipLibCheck: true,
  rewriteRelativeImportExtensions: true,
  outDir: 'out',
  rootDir: '.',
}
const startsWithVersion = /^\d+\.\d+\.\d+/
const compilations = new Map<Builds, Promise<unknown>>()

/** Type-checks and compiles the programs of a release and of earlier ones against both packages, once for each release. */
export function compile(builds: Builds): Promise<unknown> {
  const versions = readdirSync(join(folder, 'programs')).filter((name) => isSince(name, builds))
  const compilation =
    compilations.get(builds) ??
    Promise.all([builds.released, builds.current].map((build) => compileIn(build, versions)))
  compilations.set(builds, compilation)
  return compilation
}

function compileIn(build: Build, versions: readonly string[]): Promise<void> {
  const copy = join(build.project, 'frozen')
  for (const version of versions)
    copyUpgraded(folder, `programs/${version}`, join(copy, version), stepsUpTo(build.version))
  return compileFolder(build, copy, ['**/*.ts'])
}

/** Type-checks the files of a folder in the project of a build, and compiles them into its subfolder `out`. */
export async function compileFolder({ project }: Build, path: string, include: readonly string[]): Promise<void> {
  linkPackages(path, imported)
  writeFileSync(join(path, 'tsconfig.json'), JSON.stringify({ compilerOptions, include }))
  await run(process.execPath, [join(project, 'node_modules/typescript/lib/tsc.js'), '-p', path], path)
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
export function start(program: Program, build: Build, mode: string, directory: string): Promise<string> {
  const { name, addresses, lastFlag } = program
  const args = [
    scriptOf(build, name),
    mode,
    directory,
    ...addresses,
    ...(lastFlag === undefined ? [] : [String(lastFlag)]),
  ]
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

/** Checks that the previous release reads what this build writes in `mode`, in which the program must hold the new flags back. */
export async function checkWayBack(report: Report, program: Program, mode: string, directory: string): Promise<void> {
  const held = join(directory, 'held')
  await report.check('the release reads what this build writes while new flags are held back', async () => {
    await start(program, program.builds.current, mode, held)
    return readWithBoth(program, 'read', held)
  })
  await report.check('the release restores a backup of that', () => readWithBoth(program, 'restore', held))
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
  const expected = linesOf(readFileSync(join(folder, 'expected', `${name}.txt`), 'utf8'))
  const steady = linesOf(printed).filter((line) => !line.startsWith('~'))
  expectSameLines(reader, steady, expected)
}

export function linesOf(text: string): string[] {
  return text.trimEnd().split('\n')
}

/** Fails with the lines that differ, unless intended breaks cover them. */
export function expectSameLines(reader: string, found: readonly string[], expected: readonly string[]): void {
  expectIntended(`what ${reader} reads`, lineDifferences(expected, found))
}
