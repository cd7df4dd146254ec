/** Applies the upgrade steps of the intended breaks to programs that were written against a release. */
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { compareVersions } from '../../bench/budgets/release.ts'
import { breaks } from './breaks.ts'
import type { Step } from './breaks.ts'

/** The steps that a program needs to run on this release, or without one on this build. */
export function stepsUpTo(release?: string): Step[] {
  return Object.entries(breaks)
    .filter(([version]) => release === undefined || compareVersions(version, release) <= 0)
    .flatMap(([, list]) => list.flatMap(({ steps = [] }) => steps))
}

/** Reads a file after the steps. `file` is its path below `base`, as the steps name it. */
export function readUpgraded(base: string, file: string, steps: readonly Step[]): string {
  let text = readFileSync(join(base, file), 'utf8')
  for (const { find, replace } of steps.filter(({ files }) => files.includes(file))) {
    const edited = text.replaceAll(find, replace)
    if (edited === text) throw new Error(`a step in test/compat/breaks.ts looks for ${find}, which ${file} lacks`)
    text = edited
  }
  return text
}

/** Copies the text files in `folder`, which is a path below `base`, to `target`, and takes the steps in the copy. */
export function copyUpgraded(base: string, folder: string, target: string, steps: readonly Step[]): void {
  for (const entry of readdirSync(join(base, folder), { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = relative(base, join(entry.parentPath, entry.name)).replaceAll(sep, '/')
    const copy = join(target, relative(folder, file))
    mkdirSync(dirname(copy), { recursive: true })
    writeFileSync(copy, readUpgraded(base, file, steps))
  }
}
