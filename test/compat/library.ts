/**
 * Compatibility check of the library API: every export, option and method of a release must still exist in this build.
 */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Build, Builds } from './builds.ts'

/** A change to a file below `dist` that breaks programs, and a part of the line with which the comparison reports it. */
interface Breakage {
  readonly file: string
  readonly find: RegExp
  readonly replace?: string
  readonly reported: string
}

/** Breaking changes that are applied to copies of the packed releases, to test that the comparison detects them. */
const breakages: Readonly<Record<string, readonly Breakage[]>> = {
  '0.1.0': [
    { file: 'src/node/options.d.ts', find: /readonly dataDir\?:.*\n/, reported: 'NodeOptions.dataDir: is gone' },
    {
      file: 'crdt/doc/sequence-handles.d.ts',
      find: /(?<=insert\(position: number, )(?=text: string\))/,
      replace: 'more: string, ',
      reported: 'insert(): needs more arguments',
    },
  ],
  '0.2.0': [
    {
      file: 'src/service/api.d.ts',
      find: /readonly drainMs\?:.*\n/,
      reported: 'createApp() options.drainMs: is gone',
    },
    // An option of an anonymous type.
    { file: 'src/service/api.d.ts', find: /readonly once\?:.*\n/, reported: 'run() options.once: is gone' },
    // An option of a type that is derived from another.
    {
      file: 'src/service/api.d.ts',
      find: / \| 'detached'/,
      reported: 'broadcast() options.detached: is gone',
    },
    {
      file: 'src/service/api.d.ts',
      find: /(?<=settings\()name\?: string/,
      reported: 'settings(): takes no name',
    },
    { file: 'src/service/api.d.ts', find: /describe\(service: .*\n/, reported: 'App.describe: is gone' },
    { file: 'src/web.js', find: /export \{ connect \}.*\n/, reported: '. (browser) connect: is gone' },
    {
      file: 'src/draws/index.js',
      find: /\bpick\b(?=.* from )/,
      replace: 'pick as other',
      reported: './draws pick: is gone',
    },
  ],
  '0.3.0': [
    { file: 'src/node/backups/options.d.ts', find: /readonly cron\?:.*\n/, reported: 'BackupOptions.cron: is gone' },
    {
      file: 'src/proofs/verify-receipt.d.ts',
      find: /readonly minEpoch\?:.*\n/,
      reported: 'verifyReceipt() options.minEpoch: is gone',
    },
    {
      file: 'src/platform/service/conformance/index.js',
      find: /export \{ testStreams \}.*\n/,
      reported: './service/conformance testStreams: is gone',
    },
  ],
  '0.4.0': [
    {
      file: 'src/node/backups/options.d.ts',
      find: /readonly continuousMs\?:.*\n/,
      reported: 'BackupOptions.continuousMs: is gone',
    },
    { file: 'src/platform/service/queues/api.d.ts', find: /retryAll\(.*\n/, reported: 'retryAll: is gone' },
    { file: 'src/stores/index.js', find: /(?<=export \{ )keyvStore, /, reported: './stores keyvStore: is gone' },
  ],
}

/** Compares the library of this build with that of the release. */
export async function library(report: Report, { released, current }: Builds, directory: string): Promise<void> {
  report.section('exports, options and methods')
  await report.check('every one of the release is there and takes what it took', async () => {
    const [problems, count] = await compare(released, copy(current, join(directory, 'current')), directory)
    expect(problems.length === 0, problems.join('\n'))
    return count
  })
}

/** Tests the comparison itself, with a copy of the release that is broken on purpose. */
export async function brokenLibrary(report: Report, { version, released }: Builds, directory: string): Promise<void> {
  report.section('the comparison of the library notices what breaks programs')
  const changes = breakages[version] ?? []
  if (changes.length === 0) return report.note('no changes are listed for this release')
  const broken = copy(released, join(directory, 'broken'))
  for (const { file, find, replace = '' } of changes) {
    const path = join(broken, 'dist', file)
    const text = readFileSync(path, 'utf8')
    expect(find.test(text), `${file} does not match ${find}`)
    writeFileSync(path, text.replace(find, replace))
  }
  const problems = (await compare(released, broken, directory))[0].join('\n')
  for (const { reported } of changes) {
    await report.check(reported, () => expect(problems.includes(reported), `it reports only\n${problems}`))
  }
}

/** Returns the incompatibilities of the package in `path`, and a line that counts the compared items. */
async function compare(released: Build, path: string, directory: string): Promise<readonly [string[], string]> {
  const script = join(root, 'test/compat/surface.mjs')
  const args = [script, released.project, copy(released, join(directory, 'released')), path]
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
