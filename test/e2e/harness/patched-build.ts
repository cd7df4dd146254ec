/** Makes copies of the build with a few lines patched, so that end-to-end tests can run deliberately faulty servers. */
import {
  copyFileSync,
  linkSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect } from './report.ts'
import { root } from './run.ts'

export interface Patch {
  /** The path of a compiled file, relative to `dist`. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** Makes such a copy in `directory` and returns the path of its executable. Each patch must match exactly once. */
export function patchedBuild(directory: string, patches: readonly Patch[]): string {
  mkdirSync(directory, { recursive: true })
  mirror(join(root, 'dist'), join(directory, 'dist'))
  copyFileSync(join(root, 'package.json'), join(directory, 'package.json'))
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  for (const { file, find, replace } of patches) {
    const path = join(directory, 'dist', file)
    const source = readFileSync(path, 'utf8')
    expect(source.split(find).length === 2, `${file} does not hold this just once: ${find}`)
    rmSync(path)
    writeFileSync(
      path,
      source.replace(find, () => replace),
    )
  }
  return join(directory, 'dist/src/cli/main.js')
}

function mirror(from: string, to: string): void {
  mkdirSync(to)
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.isDirectory()) mirror(join(from, entry.name), join(to, entry.name))
    else linkOrCopy(join(from, entry.name), join(to, entry.name))
  }
}

/** A hard link is preferred, because deleting thousands of copies takes minutes on some disks. */
function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to)
  } catch {
    copyFileSync(from, to)
  }
}
