/** The released package and the one that this checkout makes, each installed by npm in a project of its own. */
import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findRelease } from '../../bench/budgets/release.ts'
import { expect, root } from '../e2e/harness/index.ts'

/** A package that is installed. */
export interface Build {
  /** The project that it is installed in, with the TypeScript compiler beside it. */
  readonly project: string
  /** The folder of the package. */
  readonly path: string
  /** Its executable. */
  readonly main: string
}

/** Both packages. */
export interface Builds {
  readonly released: Build
  readonly current: Build
}

/** The compiler that programs of users are checked with; the project's own has no interface for programs. */
const compiler = ['typescript@6.0.3', '@types/node@24.10.1']

/** The packed release: in NITROSTATE_RELEASES, or in `../shared/releases` beside the checkout. */
export function packedRelease(): string {
  const path = findRelease(root)
  expect(path !== undefined, 'there is no packed release; name its folder in NITROSTATE_RELEASES')
  return path
}

/** Packs this checkout and installs both. */
export async function install(directory: string): Promise<Builds> {
  const packed = await run('npm', ['pack', '--silent', '--pack-destination', directory], root)
  const name = packed.trim().split('\n').at(-1) ?? ''
  return {
    released: await installed(join(directory, 'released'), packedRelease()),
    current: await installed(join(directory, 'current'), join(directory, name)),
  }
}

/** Installs a packed package in a new project, and other packages beside it. */
export async function installed(project: string, archive: string, beside = compiler): Promise<Build> {
  mkdirSync(project, { recursive: true })
  writeFileSync(join(project, 'package.json'), '{ "name": "somebody", "private": true, "type": "module" }\n')
  await run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', archive, ...beside], project)
  const path = join(project, 'node_modules/nitrostate')
  return { project, path, main: join(path, 'dist/src/cli/main.js') }
}

/** Runs a command to its end and resolves with what it printed; fails with that when it ends otherwise than with `end`. */
export function run(command: string, args: readonly string[], cwd: string, end: number | string = 0): Promise<string> {
  return new Promise((done, failed) => {
    const child = spawn(command, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] })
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
