/** Decides from a project's files which package manager installs it, and whether it has a build. */
import { NitroError } from '../../../../base/index.ts'
import type { BuildRules } from '../state/model.ts'
import { scriptOf } from './manifest.ts'
import type { JsonObject } from './manifest.ts'

/** In the order of preference. npm is first, so that a lockfile that another tool has left behind changes nothing. */
const telltaleFiles = [
  ['npm', ['npm-shrinkwrap.json', 'package-lock.json']],
  ['pnpm', ['pnpm-lock.yaml', 'pnpm-workspace.yaml']],
  ['yarn', ['yarn.lock']],
] as const

/** `paths` are the files that hosts get. Rules that have their default are left out. Throws `InvalidArgument`. */
export function buildRulesOf(manifest: JsonObject, paths: readonly string[]): BuildRules {
  const present = telltaleFiles.flatMap(([tool, files]) => (files.some((file) => paths.includes(file)) ? tool : []))
  const [named] = String(manifest['packageManager']).split('@')
  const bunLockfile = paths.find((path) => /^bun\.lockb?$/.test(path))
  if (bunLockfile !== undefined && present.length === 0 && named !== 'npm') {
    const remedy = 'pin the versions with "npm install --package-lock-only"'
    throw new NitroError('InvalidArgument', `npm would install this project and ignore ${bunLockfile}: ${remedy}`)
  }
  const tool = named === 'npm' ? named : (present.find((one) => one === named) ?? present[0] ?? 'npm')
  return {
    ...(tool === 'npm' ? {} : { packageManager: tool, requiresPackageManager: true }),
    ...(scriptOf(manifest, 'build') === undefined ? {} : { buildGetsEnv: true }),
  }
}
