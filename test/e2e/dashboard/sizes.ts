/** Checks the size of the dashboard's bundle, and the files that it adds to the package. */
import { execFile } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { root } from '../../sources.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Fixture } from './fixture.ts'

export async function sizes(report: Report, fixture: Fixture): Promise<void> {
  report.section('sizes')
  const built = 'dist/src/platform/dashboard'
  const files = (folder: string): string[] =>
    readdirSync(join(root, built, folder)).map((name) => `${built}/${folder}/${name}`)

  await report.check('all scripts of the dashboard are served', async () => {
    const { url } = await fixture.dev()
    const names = readdirSync(join(root, built, 'public')).filter((name) => name.endsWith('.js'))
    let bytes = 0
    for (const name of names) {
      const answer = await fetch(`${url}/${name}`)
      expect(answer.ok, `${name} is answered with ${answer.status}`)
      bytes += gzipSync(await answer.arrayBuffer()).length
    }
    expect(names.includes('app.js'), `the scripts are ${names.join(', ')}`)
    return `${bytes} bytes gzipped in ${names.join(', ')}`
  })

  // Packing takes seconds.
  if (fixture.isShort) return
  await report.check('the package has the bundle and its licenses, and no other build of the pages', async () => {
    // `--ignore-scripts` keeps npm from rebuilding `dist` while other tests run from it.
    const { stdout } = await promisify(execFile)('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
      cwd: root,
    })
    const [{ size, files: listed }] = Object.values(JSON.parse(stdout)) as [{ size: number; files: { path: string }[] }]
    const packed = listed
      .map(({ path }) => path)
      .filter((path) => /^dist\/.*dashboard\//.test(path) && !path.includes('/gateway/'))
    const others = packed.filter((path) => !/^dist\/src\/platform\/dashboard\/(?:public|licenses)\//.test(path))
    expect(
      others.length === 0 && [...files('public'), ...files('licenses')].every((path) => packed.includes(path)),
      packed.join('\n'),
    )
    const record = readFileSync(join(root, 'dist/.tsbuildinfo/dashboard-metafile.json'), 'utf8')
    const held = Object.keys(JSON.parse(record).outputs[`${built}/public/app.js`].inputs)
    const packages = held.flatMap((path) => /(?<=node_modules\/)(?:@[^/]+\/)?[^/]+/.exec(path) ?? [])
    const isCredited = (name: string): boolean => packed.includes(`${built}/licenses/${name.replace('/', '-')}`)
    expect(packages.length > 0 && packages.every(isCredited), `it holds ${[...new Set(packages)].join(', ')}`)
    return `${size} bytes`
  })
}
