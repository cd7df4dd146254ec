/**
 * The Node flags and allocator settings for server processes. They must be set at startup: Node's manual warns against
 * changing flags later, and the allocator reads its settings once. `nitrostate dev` passes them to the
 * servers that it starts. A server that is started by hand re-executes itself with them, keeping its process id and
 * streams. That needs `process.execve`, which Windows lacks; there the server runs without them.
 */

/** Releases of Node that were tested. A later release may have dropped a flag, and would not start with it. */
const testedVersions = /^26\./

/**
 * A young generation that fits the processor's caches, room for garbage before a full collection, and no objects of requests in
 * the old generation (ADR 0021). Sizes are in MiB.
 */
export const serverFlags: readonly string[] = [
  '--max-semi-space-size=16',
  ...(testedVersions.test(process.versions.node)
    ? ['--initial-old-space-size=128', '--no-allocation-site-pretenuring']
    : []),
]

/**
 * Settings for glibc's allocator, in bytes. By default it raises its mmap threshold over time, so large blocks fragment
 * the heap and that memory cannot be returned. With these, blocks of 1 MiB or more get their own mapping, and the heap
 * is trimmed only in large steps (ADR 0021).
 */
const allocatorSettings = {
  MALLOC_MMAP_THRESHOLD_: String(1 << 20),
  MALLOC_TRIM_THRESHOLD_: String(4 << 20),
  MALLOC_TOP_PAD_: String(1 << 20),
}

/** The environment of a server: `env`, with the allocator settings that it lacks. */
export function serverEnvironment(env: Environment): Environment {
  return { ...allocatorSettings, ...env }
}

type Environment = Readonly<Record<string, string | undefined>>

/** The part of `process` that {@link restartWithFlags} uses. */
export interface RestartableProcess {
  readonly execPath: string
  readonly execArgv: readonly string[]
  readonly argv: readonly string[]
  readonly env: Environment
  /** Exists if another Node process has forked this one. The channel to that process would not survive a restart. */
  readonly send?: unknown
  readonly execve?: (file: string, args: readonly string[], env: Environment) => void
}

/** Restarts the process with the flags. Returns if it has them or the user's own values for them, or if it can't be restarted. */
export function restartWithFlags(self: RestartableProcess): void {
  const given = new Set([...self.execArgv, ...(self.env['NODE_OPTIONS'] ?? '').split(/\s+/)].map(nameOf))
  const missing = serverFlags.filter((flag) => !given.has(nameOf(flag)))
  if (missing.length === 0 || self.execve === undefined || self.send !== undefined || namesDescriptor(self)) return
  try {
    self.execve(
      self.execPath,
      [self.execPath, ...self.execArgv, ...missing, ...self.argv.slice(1)],
      serverEnvironment(self.env),
    )
  } catch {
    // The system does not allow it. Running more slowly is better than not running.
  }
}

/** Whether a setting names an inherited descriptor, as `--config <(...)` does. Only the standard streams survive a restart. */
function namesDescriptor({ argv, execArgv, env }: RestartableProcess): boolean {
  const descriptor = /\/(?:dev|proc\/[\w-]+)\/fd\/(?![012]\b)\d/
  return [...execArgv, ...argv, ...Object.values(env)].some((text = '') => descriptor.test(text))
}

/** The name of a flag, whether it is switched on or off. V8 accepts `_` in place of `-`. */
function nameOf(flag: string): string {
  return flag
    .replace(/=.*/s, '')
    .replaceAll('_', '-')
    .replace(/^--no-/, '--')
}
