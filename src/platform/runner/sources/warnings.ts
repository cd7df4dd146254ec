/** Finds what a user should know about a project before it is deployed: the files and packages that stay behind. */
import type { BuildRules } from '../state/model.ts'
import type { Listing } from './folder.ts'
import { dependencySections, objectOf } from './manifest.ts'
import type { JsonObject } from './manifest.ts'
import { missingFileWarnings, namesOf } from './omissions.ts'

const exampleFile = /(?:^|[/._-])(?:example|sample|template|dist)(?:\.env)?$/i

/** The warnings about a folder that is packed. `envRemedy` says what to use in place of files of variables. */
export async function folderWarnings(listing: Listing, envRemedy: string): Promise<readonly string[]> {
  const warnings = [...(await missingFileWarnings(listing, 'folder'))]
  const leftOut = listing.envFiles.filter((path) => !exampleFile.test(path))
  if (leftOut.length > 0) warnings.push(`the release leaves out ${namesOf(leftOut)}; ${envRemedy}`)
  return warnings
}

/** Warns of a package that is deployed without the workspace that it needs. */
export function workspaceWarnings(manifest: JsonObject, { packageManager }: BuildRules): readonly string[] {
  const dependencies = dependencySections.flatMap((section) => Object.entries(objectOf(manifest[section])))
  const [name] =
    dependencies.find(([one, spec]) => one !== 'nitrostate' && /^(?:workspace|catalog):/.test(String(spec))) ?? []
  if (name === undefined || packageManager !== undefined) return []
  const remedy = 'run the root of the workspace, with its lockfile, and name the command of this package after --'
  return [`the dependency ${name} comes from a workspace that is not part of this source; ${remedy}`]
}
