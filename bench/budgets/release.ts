/**
 * Finds the tarballs of earlier releases, and unpacks one in the layout of a built checkout so that benchmarks can
 * compare against it.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** A packed release. */
export interface Release {
  /** Taken from the name of the file, because the package of 0.2.0 calls itself 0.2.0-dev. */
  readonly version: string
  readonly archive: string
}

/** Every `nitrostate-VERSION.tgz` in NITROSTATE_RELEASES, or in `../shared/releases` beside the checkout, oldest first. */
export function findReleases(root = '.'): Release[] {
  const folder = resolve(process.env['NITROSTATE_RELEASES'] ?? join(root, '../shared/releases'))
  const names = existsSync(folder) ? readdirSync(folder) : []
  const releases = names.flatMap((name) => {
    const version = /^nitrostate-(\d+\.\d+\.\d+)\.tgz$/.exec(name)?.[1]
    return version === undefined ? [] : [{ version, archive: join(folder, name) }]
  })
  return releases.toSorted((a, b) => compareVersions(a.version, b.version))
}

/** The archive of the newest release, which paired benchmarks compare this build with. */
export function findRelease(): string | undefined {
  return findReleases().at(-1)?.archive
}

/** Negative if version `a` is older than `b`, positive if it is newer, and 0 if they are the same. */
export function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true })
}

/** Unpacks a release into a new folder, with its dependencies. */
export function unpack(archive: string, folder: string): string {
  mkdirSync(folder, { recursive: true })
  execFileSync('tar', ['-xzf', archive, '-C', folder, '--strip-components=1'])
  const ours = dependenciesOf('.')
  if (Object.entries(dependenciesOf(folder)).every(([name, version]) => ours[name] === version)) {
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  } else execFileSync('npm', ['install', '--omit=dev', '--ignore-scripts', '--silent'], { cwd: folder })
  return folder
}

/** Imports an entry point, such as `nitrostate/stores`, from the built package in this folder. */
export function importFrom<Exports>(root: string, name: string): Promise<Exports> {
  return import(pathToFileURL(createRequire(join(root, 'package.json')).resolve(name)).href)
}

function dependenciesOf(folder: string): Readonly<Record<string, string>> {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).dependencies
}
