/** Finds what a user should know about a project before it is deployed: files that stay behind, and tokens that do not. */
import type { BuildRules } from '../state/model.ts'
import type { Listing } from './folder.ts'
import { dependencySections, objectOf, readText } from './manifest.ts'
import type { JsonObject } from './manifest.ts'
import { missingFileWarnings, namesOf } from './omissions.ts'

const exampleFile = /(?:^|[/._-])(?:example|sample|template|dist)(?:\.env)?$/i
const registrySettings = /(?:^|\/)\.(?:npmrc|yarnrc|yarnrc\.yml)$/
/** A credential whose value is not a variable, or an address with a password. Comments count, since they are packed too. */
const credential =
  /\b(?:_authToken|_auth|_password|npmAuthToken|npmAuthIdent)(?:["']?[ \t]*[=:]|["'][ \t])[ \t]*["']?[^\s"'$=:]|:\/\/[^\s/:@]+:[^\s/@$]+@/i

/** The warnings about a folder that is packed. `envRemedy` says what to use in place of files of variables. */
export async function folderWarnings(listing: Listing, envRemedy: string): Promise<readonly string[]> {
  const { root, entries, envFiles } = listing
  const warnings = [...(await missingFileWarnings(listing, 'folder'))]
  const leftOut = envFiles.filter((path) => !exampleFile.test(path))
  if (leftOut.length > 0) warnings.push(`the release leaves out ${namesOf(leftOut)}; ${envRemedy}`)
  for (const { type, path } of entries) {
    if (type !== 'file' || !registrySettings.test(path)) continue
    if (!credential.test(await readText(root, path))) continue
    warnings.push(
      `${path} has a token or password, which everybody who may read the release can see; write \${NPM_TOKEN} in its place, ` +
        'keep it in a secret setting, and add "installEnv": { "NPM_TOKEN": "config:npm.token" } to nitrostate.json',
    )
  }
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
