/** Builds `dist/src/dashboard`: the files of the page, and the licenses of what they hold. Does nothing if no source has changed. */
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** What a build has read and written. Paths are relative to the root. */
export interface Built {
  /** The size and time of each file. */
  readonly stamps: Readonly<Record<string, string>>
  /** The sources of which something is in the script. */
  readonly held: readonly string[]
}

process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
const [from, to] = ['src/dashboard', 'dist/src/dashboard']
const record = 'dist/.tsbuildinfo/dashboard-build.json'

function stampOf(path: string): string {
  const facts = statSync(path, { throwIfNoEntry: false })
  return `${facts?.size} ${facts?.mtimeMs}`
}

function isFresh(): boolean {
  if (!existsSync(record)) return false
  const { stamps } = JSON.parse(readFileSync(record, 'utf8')) as Built
  return Object.entries(stamps).every(([path, stamp]) => stampOf(path) === stamp)
}

const filesIn = (folder: string): string[] => readdirSync(folder).map((name) => join(folder, name))

async function build(): Promise<void> {
  const [{ scriptOf }, esbuild] = await Promise.all([import('./script.ts'), import('esbuild')])
  const [script, style] = await Promise.all([
    scriptOf(process.cwd(), `${from}/main.tsx`),
    esbuild.build({
      entryPoints: [`${from}/style/app.css`],
      absWorkingDir: process.cwd(),
      target: 'es2022',
      bundle: true,
      minify: true,
      write: false,
      metafile: true,
    }),
  ])
  rmSync(to, { recursive: true, force: true })
  const copied = ['index.html', 'icon.svg']
  for (const name of copied) cpSync(`${from}/${name}`, `${to}/public/${name}`)
  writeFileSync(`${to}/public/app.js`, script.code)
  writeFileSync(`${to}/public/app.css`, style.outputFiles.map(({ text }) => text).join(''))
  const packages = new Set(script.held.flatMap((path) => /(?<=node_modules\/)(?:@[^/]+\/)?[^/]+/.exec(path) ?? []))
  for (const name of packages) cpSync(`node_modules/${name}/LICENSE`, `${to}/licenses/${name.replace('/', '-')}`)
  const paths = [
    ...script.sources,
    ...Object.keys(style.metafile.inputs),
    ...copied.map((name) => `${from}/${name}`),
    'package-lock.json',
    'tsconfig.base.json',
    `${from}/tsconfig.json`,
    ...filesIn('src/bundling'),
    ...filesIn(`${to}/public`),
    ...filesIn(`${to}/licenses`),
  ]
  const built: Built = { stamps: Object.fromEntries(paths.map((path) => [path, stampOf(path)])), held: script.held }
  mkdirSync(dirname(record), { recursive: true })
  writeFileSync(record, JSON.stringify(built))
}

if (!isFresh()) await build()
