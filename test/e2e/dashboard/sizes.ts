/** What the dashboard adds to a page's loading, and to the package. */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import type { Metafile } from 'esbuild'
import { root } from '../../sources.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Stage } from './stage.ts'

const scriptBytesMax = 150_000
const packageBytesMax = 2_500_000

export async function sizes(report: Report, stage: Stage): Promise<void> {
  report.section('sizes')
  const read = (path: string): Buffer => readFileSync(join(root, path))
  const { outputs } = JSON.parse(read('dist/.tsbuildinfo/dashboard-bundle.json').toString()) as Metafile
  const scripts = Object.keys(outputs).filter((path) => path.endsWith('.js'))
  const gzipped = (paths: readonly string[]): number =>
    paths.reduce((sum, path) => sum + gzipSync(read(path)).length, 0)

  await report.check('the script that the four pages load is below 150 kB gzipped', async () => {
    const tab = await stage.open(await stage.dev())
    for (const page of ['Overview', 'Data', 'Services', 'Access']) {
      await tab.page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: page }).click()
      await tab.page.getByRole('heading', { name: page, level: 1 }).waitFor()
    }
    const urls = await tab.page.evaluate<string[]>(`performance.getEntriesByType('resource').map(({ name }) => name)`)
    const loaded = scripts.filter((path) => urls.some((url) => url.endsWith(path.slice(path.lastIndexOf('/')))))
    expect(
      loaded.some((path) => path.endsWith('/app.js')) && gzipped(loaded) < scriptBytesMax,
      `${gzipped(loaded)} bytes`,
    )
    return `${gzipped(loaded)} bytes; documents and invites load up to ${gzipped(scripts) - gzipped(loaded)} more`
  })

  // Packing takes seconds, and the test of installing holds the same bound.
  if (stage.isShort) return
  await report.check(
    'the package is below 2.5 MB, with the bundle and its licenses, and without the sources of the pages',
    async () => {
      await promisify(execFile)('npm', ['run', '-s', 'pack:types'], { cwd: root })
      // Without its scripts, packing does not build anew what other tests run.
      const { stdout } = await promisify(execFile)('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
        cwd: root,
      })
      const [{ size, files }] = Object.values(JSON.parse(stdout)) as [{ size: number; files: { path: string }[] }]
      const packed = files
        .map(({ path }) => path)
        .filter((path) => /^dist\/.*dashboard\//.test(path) && !path.includes('/gateway/'))
      const others = packed.filter((path) => !/^dist\/src\/dashboard\/(?:public|licenses)\//.test(path))
      expect(others.length === 0 && Object.keys(outputs).every((path) => packed.includes(path)), packed.join('\n'))
      const inputs = scripts.flatMap((path) => Object.entries(outputs[path]?.inputs ?? {}))
      const held = inputs.flatMap(([path, { bytesInOutput }]) =>
        bytesInOutput > 0 ? (/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []) : [],
      )
      const credited = Object.values(outputs).flatMap((output) => Object.keys(output.inputs))
      expect(
        held.length > 0 && held.every((folder) => credited.includes(`${folder}/LICENSE`)),
        `it holds ${[...new Set(held)].join(', ')}`,
      )
      expect(size < packageBytesMax, `${size} bytes`)
      return `${size} bytes`
    },
  )
}
