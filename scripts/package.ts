/** Builds `dist/`: the compiled sources and the dashboard. */
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { tsc } from './compiler.ts'
import { bundleDashboard, dashboardFolder } from './dashboard.ts'
import { filesUnder } from './files.ts'

const inputFolders = ['base', 'consensus', 'crdt', 'execution', 'net', 'src', 'scripts']

/** What builds remember. It lies in `dist/` so that removing that folder starts afresh, and is not packed. */
const stateFolder = 'dist/.tsbuildinfo'
const fingerprintPath = `${stateFolder}/fingerprint`

/** Does nothing if no input has changed since the last build that succeeded, which keeps `npm start` quick. */
export async function buildPackage(): Promise<void> {
  // Taken first, so that a source that is edited during the build causes another build.
  const fingerprint = fingerprintOfInputs()
  if (existsSync(fingerprintPath) && readFileSync(fingerprintPath, 'utf8') === fingerprint) return
  rmSync(fingerprintPath, { force: true })

  // `--project` compares contents. `--build` goes by times of modification, and would miss a file restored from a backup.
  tsc('--project', 'tsconfig.package.json')
  chmodSync('dist/src/cli/main.js', 0o755)
  removeStaleOutputs()
  await bundleDashboard(`${stateFolder}/dashboard-metafile.json`)
  writeFileSync(fingerprintPath, fingerprint)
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

/** The compiler leaves the output of a deleted source behind, where it would be packed. */
function removeStaleOutputs(): void {
  for (const path of filesUnder('dist')) {
    if (path.startsWith(`${stateFolder}/`) || path.startsWith(`${dashboardFolder}/`)) continue
    const [, name] = /^(.+?)\.(?:js|d\.ts)(?:\.map)?$/.exec(relative('dist', path)) ?? []
    if (name === undefined || !existsSync(`${name}.ts`)) rmSync(path)
  }
}
