/**
 * Gives a release the runner's own copy of the `nitrostate` package. The dependency is removed from manifests and
 * lockfiles, so that no package manager requests it from a registry.
 */
import { mkdir, readlink, rm, symlink } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { NitroError } from '../../../../base/index.ts'
import { dependencySections, objectOf, without } from '../sources/manifest.ts'
import type { JsonObject } from '../sources/manifest.ts'

const own = 'nitrostate'
const modules = 'node_modules'

export function dependsOnOwn(manifest: JsonObject): boolean {
  return dependencySections.some((one) => own in objectOf(manifest[one]))
}

export function withoutOwn(manifest: JsonObject): JsonObject {
  const present = dependencySections.filter((one) => manifest[one] !== undefined)
  const others = present.map((one) => [one, without(objectOf(manifest[one]), (name) => name === own)] as const)
  return { ...manifest, ...Object.fromEntries(others) }
}

export function npmLockWithoutOwn(lock: JsonObject): JsonObject {
  if (lock['packages'] === undefined) return withoutOwn(lock)
  const all = objectOf(lock['packages'])
  // If `nitrostate` was installed from a folder, that folder has an entry too.
  const { link: isLink, resolved } = objectOf(all[`${modules}/${own}`])
  const places = [`${modules}/${own}`, ...(isLink === true ? [String(resolved)] : [])]
  const packages = without(all, (path) => places.some((place) => `${path}/`.startsWith(`${place}/`)))
  return { ...withoutOwn(lock), packages: { ...packages, '': withoutOwn(objectOf(all[''])) } }
}

/** Takes and returns the text of `pnpm-lock.yaml`, which can have several documents. Throws `InvalidArgument`. */
export async function pnpmLockWithoutOwn(text: string): Promise<string> {
  const { parseAllDocuments, stringify } = await import('yaml')
  const documents = parseAllDocuments(text, { uniqueKeys: false }).map((document) => {
    const [error] = document.errors
    if (error !== undefined) throw new NitroError('InvalidArgument', `cannot read pnpm-lock.yaml: ${error.message}`)
    return stringify(pnpmDocumentWithoutOwn(objectOf(document.toJS())), { lineWidth: 0 })
  })
  return (documents.length > 1 ? ['', ...documents] : documents).join('---\n')
}

function pnpmDocumentWithoutOwn(lock: JsonObject): JsonObject {
  const { importers, packages, snapshots } = lock
  const members = Object.entries(objectOf(importers)).map(([path, one]) => [path, withoutOwn(objectOf(one))] as const)
  const isNeeded = Object.values(objectOf(snapshots ?? packages)).some((one) => dependsOnOwn(objectOf(one)))
  const others = (all: unknown): unknown => all && without(objectOf(all), (id) => !isNeeded && id.startsWith(`${own}@`))
  return {
    ...withoutOwn(lock),
    importers: importers && Object.fromEntries(members),
    packages: others(packages),
    snapshots: others(snapshots),
  }
}

/**
 * Links the runner's `nitrostate` package into a release. Called before each start, because the runner's installation
 * may have moved.
 */
export async function linkOwnPackage(directory: string): Promise<void> {
  const target = ownPackageDirectory()
  const path = join(directory, modules, own)
  if ((await readlink(path).catch(() => '')) === target) return
  await mkdir(dirname(path), { recursive: true })
  await rm(path, { recursive: true, force: true })
  await symlink(target, path)
}

export function ownPackageDirectory(): string {
  return dirname(createRequire(import.meta.url).resolve(`${own}/package.json`))
}
