/**
 * The sizes of the package, of the client in a web page, and of the dashboard, as they are built:
 *
 *   npm run bench -- sizes
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { sizes } from './budgets/limits.ts'
import { findRelease } from './budgets/release.ts'
import { buildPage } from './budgets/web-page.ts'
import { record } from './harness/budget.ts'
import type { Budget } from './harness/budget.ts'
import { formatCount } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'

scriptArgs('bench/sizes.ts', {})

const page = await buildPage(process.cwd())
tell(sizes.client, page.sizeOf(page.first))
tell(sizes.documents, page.sizeOf(page.withDocument))

const served = 'dist/src/dashboard/public'
const scripts = readdirSync(served).filter((name) => name.endsWith('.js'))
if (scripts.length === 0) throw new Error(`${served} has no script`)
tell(
  sizes.dashboard,
  scripts.reduce((sum, name) => sum + gzipSync(readFileSync(join(served, name))).length, 0),
)

const packed = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { encoding: 'utf8' })
const [{ size }] = Object.values(JSON.parse(packed)) as [{ readonly size: number }]
const released = findRelease()
tell(sizes.package, size, released === undefined ? '' : `; the release has ${formatCount(statSync(released).size)}`)

function tell(budget: Budget, bytes: number, more = ''): void {
  const remark = `${formatCount(bytes)} bytes${more}`
  const verdict = record(budget, [bytes / (budget.unit === 'MB' ? 1e6 : 1e3)], remark)
  process.stdout.write(`- ${budget.name}: ${remark}; ${verdict}\n`)
}
