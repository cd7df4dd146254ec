/**
 * Measures the start of a node that holds many sessions, beside the newest release. Each package writes its own data through
 * `sessionStore`, and then they start in turns:
 *
 *   npm run bench -- sessions [--sessions 1000000] [--rounds 5]
 */
import { execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { findReleases, unpack } from './budgets/release.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable } from './harness/markdown.ts'
import { ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/sessions.ts', {
  options: { sessions: { type: 'string', default: '1000000' }, rounds: { type: 'string', default: '5' } },
})

const fill = `
const { sessionStore } = await import('nitrostate/stores')
const set = (await import('node:util')).promisify(sessionStore(node.store).set)
let left = ${Number(values.sessions)}
await Promise.all(Array.from({ length: 1000 }, async () => {
  while (left-- > 0) {
    const cookie = { originalMaxAge: 86_400_000, expires: new Date(Date.now() + 86_400_000) }
    await set(crypto.randomUUID(), { cookie, user: 'x'.repeat(130) })
  }
}))`

const figures = ['until ready, s', 'processor time, s', 'resident memory, MB']
const report = `
const { user, system } = process.cpuUsage()
console.log(JSON.stringify([performance.now() / 1e3, (user + system) / 1e6, process.memoryUsage.rss() / 1e6]))`

/** Runs code in a process that has opened a node of the package in `root`, and returns its output. */
function run(root: string, dataDir: string, code: string): string {
  const program = `import { openNode } from 'nitrostate'
const node = await openNode(${JSON.stringify({ dataDir })})
await node.ready()
${code}
await node.close()`
  return execFileSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: root, encoding: 'utf8' })
}

await withDirectory(async (directory) => {
  const releases = findReleases().slice(-1)
  const roots = [resolve('.'), ...releases.map(({ archive }) => unpack(archive, join(directory, 'release')))]
  const builds = roots.map((root, at) => ({ root, dataDir: join(directory, `data-${at}`), starts: [] as number[][] }))
  for (const { root, dataDir } of builds) run(root, dataDir, fill)
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const { root, dataDir, starts } of round % 2 === 0 ? builds : builds.toReversed())
      starts.push(JSON.parse(run(root, dataDir, report)))
  }
  const rows = figures.map((name, at) => {
    const [ours = [], theirs] = builds.map(({ starts }) => starts.map((start) => start[at] as number))
    if (theirs === undefined) return [name, spread(ours)]
    return [name, spread(ours), spread(theirs), spread(ratioRange(ours, theirs), 'x')]
  })
  const head = ['', 'this build', ...releases.flatMap(({ version }) => [version, 'ratio'])]
  process.stdout.write(`${markdownTable(head, rows)}\n`)
})
