/** Decides which variables a release's build and its package manager get. */
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { Release } from '../state/model.ts'

export type Variables = Readonly<Record<string, string>>

/** These set up the service's own process. For example, `NODE_OPTIONS` may load a file that the build has yet to write. */
const runtimeOnly: ReadonlySet<string> = new Set(['PATH', 'HOME', 'NODE_OPTIONS'])

const toolSettings = {
  // By default, pnpm may install again before it runs a script.
  pnpm: { pnpm_config_verify_deps_before_run: 'false', pnpm_config_update_notifier: 'false' },
  // Plug'n'Play would need Yarn's loader and global cache at each start, and would not find the runner's `nitrostate`.
  yarn: { YARN_NODE_LINKER: 'node-modules', YARN_ENABLE_TELEMETRY: '0' },
} as const

/** The path of the setting that a value `config:PATH` refers to; undefined for other values. */
export function settingOf(value: string): string | undefined {
  return /^config:(.*)$/s.exec(value)?.[1]
}

/** A build gets no settings: they may be secret, and bundlers copy variables into files for browsers. */
export function buildVariables({ source, env }: Release): Variables {
  const all = source.buildGetsEnv === true ? Object.entries(env) : []
  return Object.fromEntries(all.filter(([name, value]) => settingOf(value) === undefined && !runtimeOnly.has(name)))
}

/** What pnpm and Yarn need whenever they run, which includes build and start scripts. */
export function toolVariables({ source: { packageManager }, installEnv = {} }: Release): Variables {
  if (packageManager === undefined) return {}
  // Yarn runs no script while a variable that its settings mention is undefined.
  const defined = Object.entries(packageManager === 'yarn' ? installEnv : {})
    .filter(([name]) => !runtimeOnly.has(name))
    .map(([name, value]) => [name, settingOf(value) === undefined ? value : ''] as const)
  // Services have another HOME, where Corepack would download the tool again.
  const caches = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache')
  const corepack = process.env['COREPACK_HOME'] ?? join(caches, 'node', 'corepack')
  return { ...toolSettings[packageManager], COREPACK_HOME: corepack, ...Object.fromEntries(defined) }
}
