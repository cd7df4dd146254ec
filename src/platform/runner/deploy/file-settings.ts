/**
 * Tracks which settings of a service come from its `nitrostate.json`, so that a setting that is deleted there returns to
 * its default, while one that a flag has set stays. A variable is named like `env.LEVEL`.
 */
import type { Change } from './change.ts'

/** The changes that restore the defaults. `kind` has no default: it is guessed once, for a new service. */
const defaults = {
  instances: 1,
  single: false,
  on: {},
  memoryMb: 0,
  domain: '',
  sticky: false,
  crossSite: false,
  autoRollback: false,
  restartHung: false,
  command: [],
  health: '',
  liveness: '',
} as const satisfies Change

/** The names of the settings that a change specifies. */
export function settingNames(change: Change): readonly string[] {
  return [
    ...Object.keys(defaults).filter((name) => change[name as keyof typeof defaults] !== undefined),
    ...(['env', 'installEnv'] as const).flatMap((which) =>
      Object.keys(change[which] ?? {}).map((name) => `${which}.${name}`),
    ),
  ]
}

/**
 * Completes a change, given the stored names of the settings that the file has set. The result's `fromFile` is to be
 * stored in their place. A deleted setting stays listed, because a rollback can bring its value back.
 */
export function withFileSettings(change: Change, stored: readonly string[] = []): Change {
  const specified = settingNames(change)
  const omitted = stored.filter((name) => !specified.includes(name))
  if (change.fromFile === undefined) return { ...change, fromFile: omitted }
  const variables = (which: 'env' | 'installEnv'): Change['env'] => {
    const deleted = omitted.filter((name) => name.startsWith(`${which}.`))
    return { ...Object.fromEntries(deleted.map((name) => [name.slice(which.length + 1), null])), ...change[which] }
  }
  return {
    ...change,
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => omitted.includes(name))),
    env: variables('env'),
    installEnv: variables('installEnv'),
    fromFile: [...change.fromFile, ...omitted],
  }
}
