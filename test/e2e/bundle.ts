/** Tests what only bundling can break in the built package. The other tests of the library run from its sources. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import module from 'node:module'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { sourcesIn } from '../../bench/harness/chunks.ts'
import { exportedSources } from '../../scripts/entries.ts'
import { filesUnder } from '../../scripts/files.ts'
import { checkFailedLoads } from './bundle/failed-loads.ts'
import { checkLoading } from './bundle/loading.ts'
import { checkReplacedPackage } from './bundle/replaced-package.ts'
import { expect, main, mainPath, root } from './harness/index.ts'

const folders = { node: 'dist', browser: 'dist/browser' } as const

const load = (...path: string[]) => import(pathToFileURL(join(root, ...path)).href)

/** The exports of a module, each function and class with its own name. */
function namesOf(exports: object): string[] {
  return Object.entries(exports).map(
    ([key, value]) => `${key}: ${typeof value === 'function' ? value.name : typeof value}`,
  )
}

/** Chunks that import each other could run before what they need, depending on which is imported first. */
function expectNoCycle(file: string, above: readonly string[], checked: Set<string>): void {
  expect(!above.includes(file), [...above, file].map((one) => relative(root, one)).join(' imports '))
  if (checked.has(file)) return
  for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(/^import (?:.* from )?"(\..*)";$/gm)) {
    expectNoCycle(join(dirname(file), path), [...above, file], checked)
  }
  checked.add(file)
}

await main('bundle', async (context) => {
  const { report, directory } = context
  const scripts = filesUnder(join(root, 'dist')).filter((path) => path.endsWith('.js'))
  for (const platform of ['node', 'browser'] as const) {
    report.section(`the bundle in ${folders[platform]}`)
    const files = scripts.filter((path) => path.startsWith(join(root, folders.browser)) === (platform === 'browser'))
    await report.check('holds each source once', () => {
      const sources = files.flatMap(sourcesIn).map(({ path }) => path)
      const twice = sources.filter((path, at) => sources.indexOf(path) !== at)
      expect(sources.includes('base/errors.ts'), 'the chunks do not name their sources')
      expect(twice.length === 0, twice.join(', '))
      return `${sources.length} sources in ${files.length} files`
    })
    await report.check('has no cycle of imports', () => {
      const checked = new Set<string>()
      for (const file of files) expectNoCycle(file, [], checked)
    })
    await report.check('exports what the sources do, and no function or class has another name', async () => {
      for (const source of Object.values(exportedSources(root, platform))) {
        const written = namesOf(await load(source))
        const built = namesOf(await load(folders[platform], source.replace(/ts$/, 'js')))
        const odd = [...written, ...built].filter((one) => !written.includes(one) || !built.includes(one))
        expect(odd.length === 0, `${source}: ${odd.join(', ')}`)
      }
    })
  }

  report.section('using the package')
  await report.check(
    'the entry points for any host need nothing of Node, also without the condition browser',
    async () => {
      const entries = ['consensus', 'crdt', 'draws', 'execution', 'execution/wasm', 'receipts']
      const entryPoints = entries.map((entry) => `nitrostate/${entry}`)
      await build({ absWorkingDir: root, entryPoints, outdir: 'out', platform: 'neutral', bundle: true, write: false })
    },
  )
  await report.check("a user's bundle has Protocol Buffers, where no package is installed", async () => {
    const contents = `import { protobuf } from 'nitrostate/service'
      protobuf('syntax = "proto3"; message Item {} service Stock { rpc Get (Item) returns (Item); }')`
    const outfile = join(directory, 'app.cjs')
    await build({ stdin: { contents, resolveDir: root }, outfile, platform: 'node', bundle: true, logLevel: 'error' })
    execFileSync(process.execPath, [outfile])
  })
  await report.check('the declarations compile without skipLibCheck, although they lack what is internal', () => {
    const sources = [
      ...Object.values(exportedSources(root, 'node')),
      ...Object.values(exportedSources(root, 'browser')),
    ]
    const declarations = sources.map((source) => join('dist', source.replace(/ts$/, 'd.ts')))
    const options = ['--ignoreConfig', '--noEmit', '--strict', '--module', 'nodenext', '--types', 'node']
    const compiler = join(root, 'node_modules/typescript/bin/tsc')
    const { status, stdout } = spawnSync(process.execPath, [compiler, '--listFiles', ...options, ...declarations], {
      cwd: root,
    })
    const lines = String(stdout).split('\n')
    expect(status === 0, lines.filter((line) => !line.endsWith('.d.ts')).join('\n'))
    // With its default target, TypeScript 5 refuses a declaration that has private names.
    const reached = lines.filter((line) => line.startsWith(join(root, 'dist')))
    const refused = reached.filter((path) => readFileSync(path, 'utf8').includes('#private'))
    expect(reached.length > 0 && refused.length === 0, `these have private names: ${refused.join(', ')}`)
  })
  const { defineProgram, openNode } = await load('dist/src/index.js')
  const shop = defineProgram({ name: 'shop', version: 1, methods: { buy: () => JSON.parse('{') } })
  await using node = await openNode({ programs: [shop], checkPrograms: true })
  await report.check('a stack trace names classes and methods', async () => {
    const { stack } = await node.store.get('').catch((error: unknown) => error)
    expect(/at EngineStore\.get \(.*\/dist\/chunks\//.test(stack), stack)
  })
  await report.check("the error of a program has the program's frames, and none of the engine", async () => {
    const { message } = await node.programs.shop.buy().catch((error: unknown) => error)
    expect(message.includes('test/e2e/bundle.ts') && !message.includes('/dist/'), message)
  })
  await report.check("the executable fills Node's compile cache, where Node has one", () => {
    execFileSync(process.execPath, [mainPath, '--version'], { env: { TMPDIR: directory } })
    const cached = filesUnder(directory).filter((path) => path.includes('/nitrostate-compile-cache-'))
    expect(
      'enableCompileCache' in module ? cached.length > 10 : cached.length === 0,
      `${cached.length} files are cached`,
    )
  })
  await checkLoading(context)
  await checkFailedLoads(context)
  await checkReplacedPackage(context)
})
