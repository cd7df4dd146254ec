/**
 * Compatibility check of the library API: every export, option and method that the user docs of the previous release show must still
 * exist in this build, unless an intended break covers it.
 */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { expectIntended, intended } from './differences.ts'
import { shownNames } from './user-docs.ts'

/** A change to a file below `dist` that breaks programs, and a part of the line with which the comparison reports it. */
interface Breakage {
  readonly file: string
  readonly find: RegExp
  readonly replace?: string
  readonly reported: string
}

/** Breaking changes that are applied to a copy of the previous release, to test that the comparison detects them. */
const breakages: readonly Breakage[] = [
  { file: 'src/node/options.d.ts', find: /readonly dataDir\?:.*\n/, reported: 'NodeOptions.dataDir: is gone' },
  {
    file: 'crdt/doc/sequence-handles.d.ts',
    find: /(?<=insert\(position: number, )(?=text: string\))/,
    replace: 'more: string, ',
    reported: 'insert(): needs more arguments',
  },
  {
    file: 'src/platform/service/api.d.ts',
    find: /readonly drainMs\?:.*\n/,
    reported: 'createApp() options.drainMs: is gone',
  },
  // An option of an anonymous type.
  { file: 'src/platform/service/api.d.ts', find: /readonly once\?:.*\n/, reported: 'run() options.once: is gone' },
  // An option of a type that is derived from another.
  { file: 'src/platform/service/api.d.ts', find: / \| 'detached'/, reported: 'broadcast() options.detached: is gone' },
  {
    file: 'src/platform/service/api.d.ts',
    find: /(?<=settings\()name\?: string/,
    reported: 'settings(): takes no name',
  },
  { file: 'browser/src/web.js', find: /(?<=export \{.*) connect,/, reported: '. (browser) connect: is gone' },
  { file: 'src/node/backups/options.d.ts', find: /readonly continuousMs\?:.*\n/, reported: 'continuousMs: is gone' },
  { file: 'src/platform/service/queues/api.d.ts', find: /pause\(options.*\n/, reported: 'pause: is gone' },
  { file: 'src/stores/index.js', find: /(?<=export \{.*) keyvStore,/, reported: './stores keyvStore: is gone' },
]

/** Removes a name that only the generated reference lists. */
const removal: Breakage = {
  file: 'src/stores/throttler.d.ts',
  find: /timeToBlockExpire: .*\n/,
  reported: 'timeToBlockExpire',
}

/** Compares the library of this build with that of the release. */
export async function library(report: Report, { released, current }: Builds, directory: string): Promise<void> {
  report.section('exports, options and methods')
  await report.check('every one that the user docs show is there and takes what it took', async () => {
    const [problems, count] = await compare(released, copy(current, join(directory, 'current')), directory)
    expectIntended('the library', problems)
    return count
  })
}

/** Tests the comparison itself, with a copy of the release that is broken on purpose. */
export async function brokenLibrary(report: Report, { released }: Builds, directory: string): Promise<void> {
  report.section('the comparison of the library notices what breaks programs')
  const broken = copy(released, join(directory, 'broken'))
  for (const { file, find, replace = '' } of [...breakages, removal]) {
    const path = join(broken, 'dist', file)
    const text = readFileSync(path, 'utf8')
    expect(find.test(text), `${file} does not match ${find}`)
    writeFileSync(path, text.replace(find, replace))
  }
  const problems = (await compare(released, broken, directory))[0].join('\n')
  for (const { reported } of breakages) {
    await report.check(reported, () => expect(problems.includes(reported), `it reports only\n${problems}`))
  }
  await report.check('a name that the user docs do not show may go', () =>
    expect(!problems.includes(removal.reported), problems),
  )
}

/** Returns the incompatibilities of the package in `path`, and a line that counts the compared items. */
async function compare(released: Build, path: string, directory: string): Promise<readonly [string[], string]> {
  const script = join(root, 'test/compat/surface.mjs')
  const rules = join(directory, 'rules.json')
  const names = [...shownNames(released.path)]
  writeFileSync(rules, JSON.stringify({ names, intended: intended.map(({ source }) => source) }))
  const args = [script, released.project, copy(released, join(directory, 'released')), path, rules]
  const lines = (await run(process.execPath, args, root)).trim().split('\n')
  return [lines.slice(0, -1), lines.at(-1) ?? '']
}

/**
 * Copies a package out of node_modules, where the compiler treats packages with the same name and version as identical.
 */
function copy({ project, path }: Build, folder: string): string {
  for (const name of ['package.json', 'dist']) cpSync(join(path, name), join(folder, name), { recursive: true })
  symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'))
  return folder
}
