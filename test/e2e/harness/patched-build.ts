/** Makes builds with a few lines patched, so that end-to-end tests can run deliberately faulty servers. */
import { cpSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { bundleForNode } from '../../../scripts/bundle.ts'
import { dashboardFolder } from '../../../scripts/dashboard.ts'
import { expect } from './report.ts'
import { root } from './run.ts'

export interface Patch {
  /** The path of a source, relative to the project. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** Bundles such a build in `directory` and returns the path of its executable. Each patch must match exactly once. */
export async function patchedBuild(directory: string, patches: readonly Patch[]): Promise<string> {
  const patched = new Map<string, string>()
  for (const { file, find, replace } of patches) {
    const path = join(root, file)
    const parts = (patched.get(path) ?? readFileSync(path, 'utf8')).split(find)
    expect(parts.length === 2, `${file} does not hold this just once: ${find}`)
    patched.set(path, parts.join(replace))
  }
  const chunks = await bundleForNode(root, join(directory, 'dist'), [
    { name: 'patches', load: (path) => patched.get(path) },
  ])
  const bundled = new Set(chunks.flatMap(({ moduleIds }) => moduleIds))
  for (const path of patched.keys()) expect(bundled.has(path), `the build does not use ${path}`)
  for (const name of ['package.json', dashboardFolder])
    cpSync(join(root, name), join(directory, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  return join(directory, 'dist/src/cli/main.js')
}
