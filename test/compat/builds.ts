/**
 * Installs the packed releases and this checkout's package with npm, each in its own project, for the compatibility
 * checks.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { compareVersions, findReleases } from '../../bench/budgets/release.ts'
import type { Release } from '../../bench/budgets/release.ts'
import { expect, root } from '../e2e/harness/index.ts'
import { previousRelease } from './flags.ts'

/** A package that is installed. */
export interface Build {
  /** The project that it is installed in, with the TypeScript compiler and the release's optional peers beside it. */
  readonly project: string
  /** The folder of the package. */
  readonly path: string
  /** Its executable. */
  readonly main: string
  /** The version of a release; undefined for this build. */
  readonly version?: string
}

/** A release and this build. The two projects belong to this pair alone. */
export interface Builds {
  /** The version of the release, such as `0.2.0`. */
  readonly version: string
  readonly released: Build
  readonly current: Build
}

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly devDependencies: Readonly<Record<string, string>>
}

/** The compiler that type-checks users' programs. This project's own compiler has no programmatic API. */
const compiler = ['typescript@6.0.3', '@types/node@24.10.1']

/** A command that runs this long is assumed to hang, and is killed. */
const hungMs = 600_000

/** All packed releases, oldest first, or only the one of this version, which may be `newest`. Fails if there is none. */
export function packedReleases(version?: string): Release[] {
  const only = version === 'newest' ? previousRelease : version
  const releases = findReleases(root).filter((release) => only === undefined || release.version === only)
  const wanted = only === undefined ? 'release' : `release ${only}`
  expect(releases.length > 0, `there is no packed ${wanted}; name the folder of releases in NITROSTATE_RELEASES`)
  return releases
}

/** The previous release. Fails if its package is missing. */
export function packedPrevious(): Release {
  const [release] = packedReleases(previousRelease) as [Release]
  return release
}

/** Whether this is the previous release, which can run beside this build, and take its place again. */
export function isPrevious({ version }: { readonly version: string }): boolean {
  return version === previousRelease
}

/** Whether a release is version `since` or later. */
export function isSince(since: string, { version }: { readonly version: string }): boolean {
  return compareVersions(version, since) >= 0
}

export type Protocol = 'raft' | 'bft'

/** The consensus protocols that a release has. */
export function protocolsOf(release: { readonly version: string }): Protocol[] {
  return isSince('0.2.0', release) ? ['raft', 'bft'] : ['raft']
}

/** Installs these releases and this build, as it is in `dist`, and returns one pair for each release. */
export async function install(directory: string, releases: readonly Release[]): Promise<Builds[]> {
  const current = installCurrent(directory)
  return Promise.all(
    releases.map(async ({ version, archive }) => {
      const manifest: Manifest = JSON.parse(await run('tar', ['-xzOf', archive, 'package/package.json'], directory))
      const [released, original] = await Promise.all([
        installed(join(directory, version, 'released'), archive, [...compiler, ...peersOf(manifest)]),
        current,
      ])
      const copy = await copyFor(manifest, original, join(directory, version, 'current'))
      return { version, released: { ...released, version }, current: copy }
    }),
  )
}

async function installCurrent(directory: string): Promise<Build> {
  const packed = await run('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', directory], root)
  const archive = join(directory, packed.trim().split('\n').at(-1) ?? '')
  return installed(join(directory, 'current'), archive, [...compiler, ...peersOf(manifestIn(root))])
}

/** Copies the project of this build with hard links, leaving out the peers that a user of the release would not have. */
async function copyFor(release: Manifest, original: Build, project: string): Promise<Build> {
  await run('cp', ['-al', original.project, project], root)
  const { packages } = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8'))
  const needed = Object.entries<Manifest>(packages).flatMap(([path, { dependencies = {} }]) =>
    path === '' ? [] : Object.keys(dependencies),
  )
  for (const name of Object.keys(manifestIn(root).peerDependencies ?? {})) {
    // Every user has a peer that one of the dependencies needs.
    if (needed.includes(name)) continue
    if (release.peerDependencies?.[name] === undefined) rmSync(join(project, 'node_modules', name), { recursive: true })
  }
  return buildIn(project)
}

/** The optional peers of a package, in the versions that it was developed with. */
function peersOf({ peerDependencies = {}, devDependencies }: Manifest): string[] {
  return Object.entries(peerDependencies).map(([name, range]) => `${name}@${devDependencies[name] ?? range}`)
}

function manifestIn(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
}

function buildIn(project: string): Build {
  const path = join(project, 'node_modules/nitrostate')
  return { project, path, main: join(path, 'dist/src/cli/main.js') }
}

/** Installs a packed package in a new project, and other packages beside it. */
export async function installed(project: string, archive: string, beside = compiler): Promise<Build> {
  mkdirSync(project, { recursive: true })
  writeFileSync(join(project, 'package.json'), '{ "name": "somebody", "private": true, "type": "module" }\n')
  const options = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
  await run('npm', ['install', ...options, archive, ...beside], project)
  return buildIn(project)
}

/**
 * Lets the programs in `folder` import these packages of the checkout. Installing them in the project could hide that
 * our package lacks a dependency.
 */
export function linkPackages(folder: string, names: readonly string[]): void {
  for (const name of names) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(root, 'node_modules', name), link)
  }
}

/** Loads an entry point of a build into this process. */
export function load({ project }: Build, entry = 'nitrostate') {
  return import(pathToFileURL(createRequire(join(project, 'package.json')).resolve(entry)).href)
}

/** Runs a command and resolves with its output. Rejects with the output if the exit code or signal is not `end`. */
export function run(command: string, args: readonly string[], cwd: string, end: number | string = 0): Promise<string> {
  return new Promise((done, failed) => {
    const child = spawn(command, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'], timeout: hungMs })
    let out = ''
    let err = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    child.once('error', failed)
    child.once('close', (code, signal) => {
      if ((code ?? signal) === end) done(out)
      else failed(new Error(`${command} ${args.join(' ')}: ended with ${code ?? signal}\n${out}${err}`))
    })
  })
}
