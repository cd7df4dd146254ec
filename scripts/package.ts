/** Builds `dist/`: the bundled code, its declarations, and the dashboard. */
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { bundleForBrowsers, bundleForNode } from './bundle.ts'
import { tsc } from './compiler.ts'
import { bundleDashboard, dashboardFolder } from './dashboard.ts'
import { ignoreUnreachable } from './declarations.ts'
import { filesUnder, writeAtomically } from './files.ts'
import { archiveName, archiveOf, smallestFormOf } from './release.ts'

const inputFolders = ['base', 'consensus', 'crdt', 'execution', 'net', 'src', 'scripts']

/**
 * The state of incremental builds. It is in `dist/` so that removing that folder forces a full build, and it is not
 * packed.
 */
const stateFolder = 'dist/.tsbuildinfo'
const inputsPath = `${stateFolder}/inputs`
const outputsPath = `${stateFolder}/outputs`

/** Does nothing if no input and no output has changed since the last build that succeeded, which keeps `npm start` quick. */
export async function buildPackage(): Promise<void> {
  // Taken first, so that a source that is edited during the build causes another build.
  const inputs = fingerprintOfInputs()
  // Discard the state if the outputs have changed. The compiler would trust it even after a killed build, or an edited
  // or deleted output.
  if (!existsSync(outputsPath) || readFileSync(outputsPath, 'utf8') !== fingerprintOfOutputs()) {
    rmSync(stateFolder, { recursive: true, force: true })
  }
  if (existsSync(inputsPath) && readFileSync(inputsPath, 'utf8') === inputs) return
  rmSync(inputsPath, { force: true })

  if (process.stderr.isTTY) process.stderr.write('Building the package...\n')
  // `--project` compares contents. `--build` goes by times of modification, and would miss a file restored from a backup.
  tsc('--project', 'tsconfig.package.json', '--noCheck')
  const forNode = await bundleForNode(process.cwd(), 'dist')
  const forBrowsers = await bundleForBrowsers(process.cwd(), 'dist/browser')
  chmodSync('dist/src/cli/main.js', 0o755)
  removeStaleOutputs(
    new Set([...forNode.map(({ fileName }) => fileName), ...forBrowsers.map(({ fileName }) => `browser/${fileName}`)]),
  )
  writeFileSync(`dist/${archiveName}`, archiveOf(forNode))
  writeFileSync('dist/.npmignore', ignoreUnreachable())
  await bundleDashboard(`${stateFolder}/dashboard-metafile.json`)
  writeFileSync(outputsPath, fingerprintOfOutputs())
  writeFileSync(inputsPath, inputs)
}

/** Builds the package, and spends the time that makes it smallest. The next build keeps the result if no input has changed. */
export async function buildForPacking(): Promise<void> {
  await buildPackage()
  writeAtomically(`dist/${archiveName}`, smallestFormOf(readFileSync(`dist/${archiveName}`)))
  writeFileSync(outputsPath, fingerprintOfOutputs())
}

/** A hash of the name, size and time of change of every file that the build depends on. */
function fingerprintOfInputs(): string {
  const settings = readdirSync('.').filter((name) => /^(?:package|tsconfig).*\.json$/.test(name))
  const hash = createHash('sha256')
  for (const path of [...settings, ...inputFolders.flatMap(filesUnder)].toSorted()) {
    const { size, ctimeMs } = statSync(path)
    hash.update(`${path} ${size} ${ctimeMs}\n`)
  }
  return hash.digest('hex')
}

/** A hash of the name and content of every output. Times would not do, since `npm run types` may touch these files. */
function fingerprintOfOutputs(): string {
  const hash = createHash('sha256')
  for (const path of outputs().toSorted()) hash.update(`${path}\n`).update(readFileSync(path))
  return hash.digest('hex')
}

function outputs(): string[] {
  return filesUnder('dist').filter((path) => !path.startsWith(`${stateFolder}/`))
}

/** Earlier chunks, and the declarations of deleted sources, would otherwise be packed. */
function removeStaleOutputs(chunks: ReadonlySet<string>): void {
  for (const path of outputs()) {
    const name = path.slice('dist/'.length)
    if (chunks.has(name) || name === archiveName || path.startsWith(`${dashboardFolder}/`)) continue
    if (!name.endsWith('.d.ts') || !existsSync(name.replace(/\.d\.ts$/, '.ts'))) rmSync(path)
  }
}
