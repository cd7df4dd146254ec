/** What the installers of all package managers share. */
import { objectOf, without } from '../sources/manifest.ts'
import type { JsonObject } from '../sources/manifest.ts'
import type { ToolOptions } from '../sources/tools.ts'
import type { Variables } from './variables.ts'

export interface Installation extends ToolOptions {
  readonly signal: AbortSignal
  readonly say: (line: string) => void
  /** The project's `package.json`; empty if there is none. */
  readonly manifest: JsonObject
  /** A package from a registry was built before it was published. */
  readonly isPublished: boolean
  /** Whether a build follows, which needs the development dependencies. */
  readonly isBuilt: boolean
  /** The part of `variables` that comes from the release. */
  readonly installEnv: Variables
}

/** Returns the manifest without the `prepare` scripts, which are meant for developers and need their tools. */
export function withoutPrepare(manifest: JsonObject): JsonObject {
  const scripts = without(objectOf(manifest['scripts']), (name) => /^(?:pre|post)?prepare$|^prepublish$/.test(name))
  return { ...manifest, scripts }
}
