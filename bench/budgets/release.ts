/** The packed release, laid out like a checkout that is built. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** The oldest packed release in NITROSTATE_RELEASES, or in `../shared/releases` beside the checkout. */
export function findRelease(root = '.'): string | undefined {
  const folder = resolve(process.env['NITROSTATE_RELEASES'] ?? join(root, '../shared/releases'))
  const names = existsSync(folder) ? readdirSync(folder) : []
  const [oldest] = names.filter((name) => name.endsWith('.tgz')).toSorted()
  return oldest === undefined ? undefined : join(folder, oldest)
}

/** Unpacks it into a new folder, with its dependencies, and with this checkout's benchmarks on top of its code. */
export function unpack(archive: string, folder: string): string {
  mkdirSync(folder, { recursive: true })
  execFileSync('tar', ['-xzf', archive, '-C', folder, '--strip-components=1'])
  const ours = dependenciesOf('.')
  if (Object.entries(dependenciesOf(folder)).every(([name, version]) => ours[name] === version)) {
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  } else execFileSync('npm', ['install', '--omit=dev', '--ignore-scripts', '--silent'], { cwd: folder })
  cpSync('build/bench', join(folder, 'build/bench'), { recursive: true })
  for (const part of ['base', 'crdt']) symlinkSync(join('../dist', part), join(folder, 'build', part))
  return folder
}

function dependenciesOf(folder: string): Readonly<Record<string, string>> {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).dependencies
}
