/** Prints what it costs to have this build in a process, on a disk and in a web page, beside the newest release. */
import { execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { findReleases, unpack } from '../budgets/release.ts'
import { buildPage } from '../budgets/web-page.ts'
import { withDirectory } from '../harness/directory.ts'
import { markdownTable, significant } from '../harness/markdown.ts'
import { measureProcesses } from './processes.ts'

interface Packed {
  readonly entryCount: number
  readonly unpackedSize: number
}

export function compareWithRelease(rounds: number): Promise<void> {
  return withDirectory(async (directory) => {
    const releases = findReleases().slice(-1)
    const roots = [resolve('.'), ...releases.map(({ archive }) => unpack(archive, join(directory, 'release')))]
    const { node, kinds } = await measureProcesses(roots, rounds, directory)
    const packages = ['.', ...releases.map(({ archive }) => archive)].map(packed)
    const pages = await Promise.all(roots.map((root) => buildPage(root)))
    const rows = [
      ...kinds.flatMap(([name, costs]) => [
        rowOf(`${name}, ms`, costs, ({ ms }) => ms),
        rowOf(`${name}, MB`, costs, ({ megabytes }) => megabytes),
      ]),
      rowOf('the package, files', packages, ({ entryCount }) => entryCount),
      rowOf('the package, MB', packages, ({ unpackedSize }) => unpackedSize / 1e6),
      rowOf('a web page at first, kB gzipped', pages, (page) => page.sizeOf(page.first) / 1000),
      rowOf('all chunks of that page, kB gzipped', pages, (page) => page.sizeOf(Object.keys(page.outputs)) / 1000),
    ]
    const head = ['', 'this build', ...releases.flatMap(({ version }) => [version, 'share'])]
    const bare = `Node ${process.versions.node} alone takes ${significant(node.ms)} ms and ${significant(node.megabytes)} MB`
    process.stdout.write(
      `${bare}. Processes are measured beyond that, as the median of ${rounds}.\n\n${markdownTable(head, rows)}\n\n`,
    )
    if (releases.length === 0)
      process.stdout.write('Set NITROSTATE_RELEASES to a folder of packed releases to compare with the newest.\n\n')
  })
}

function packed(spec: string): Packed {
  const args = ['pack', spec, '--dry-run', '--json', '--ignore-scripts']
  const listing = execFileSync('npm', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
  return Object.values(JSON.parse(listing))[0] as Packed
}

function rowOf<T>(name: string, results: readonly T[], figureOf: (result: T) => number): string[] {
  const [ours = Number.NaN, ...released] = results.map(figureOf)
  return [name, significant(ours), ...released.flatMap((theirs) => [significant(theirs), (ours / theirs).toFixed(2)])]
}
