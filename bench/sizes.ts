/**
 * The sizes of the package, of the client in a web page, and of the dashboard, as they are built:
 *
 *   npm run bench -- sizes
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { findRelease } from './budgets/release.ts'
import { buildPage } from './budgets/web-page.ts'
import { formatCount } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'

scriptArgs('bench/sizes.ts', {})

const page = await buildPage(process.cwd())
report('the client in a web page, gzipped', page.sizeOf(page.first))
report('what its first document adds', page.sizeOf(page.withDocument))

const served = 'dist/src/platform/dashboard/public'
const scripts = readdirSync(served).filter((name) => name.endsWith('.js'))
if (scripts.length === 0) throw new Error(`${served} has no script`)
report(
  "the dashboard's scripts, gzipped",
  scripts.reduce((sum, name) => sum + gzipSync(readFileSync(join(served, name))).length, 0),
)

const packed = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { encoding: 'utf8' })
const [{ size }] = Object.values(JSON.parse(packed)) as [{ readonly size: number }]
const released = findRelease()
report(
  'the package, packed',
  size,
  released === undefined ? '' : `; the release has ${formatCount(statSync(released).size)}`,
)

function report(name: string, bytes: number, more = ''): void {
  process.stdout.write(`- ${name}: ${formatCount(bytes)} bytes${more}\n`)
}
