/** Sends signals to the processes of a service, and knows the launchers that pass them on. */
import { basename } from 'node:path'
import type { ProcessRow } from './process-table.ts'

/** Launchers that forward SIGTERM to their child, and exit when it does. npm puts its arguments into its title. */
const forwarder =
  /^(?:np[mx](?:-cli)?|pnpm|yarn(?:-[\d.]+)?|cross-env(?:-shell)?|dotenvx?|env-cmd|tsx|concurrently)(?:\.[cm]?js)?$/

/**
 * Leaves out the launchers among the processes of a group. Their program would otherwise get SIGTERM twice, and many
 * programs take the second for an order to exit at once.
 */
export function withoutForwarders(rows: readonly ProcessRow[]): readonly ProcessRow[] {
  const parents = new Set(rows.map(({ parent }) => parent))
  return rows.filter((row) => !parents.has(row.pid) || !isForwarder(row.words()))
}

/** `tsx watch` outlives its child. */
const isForwarder = (words: readonly string[]): boolean => forwarder.test(programOf(words)) && words[2] !== 'watch'

function programOf([first = '', script = '']: readonly string[]): string {
  if (first.startsWith('npm ')) return 'npm'
  if (basename(first) !== 'node') return basename(first)
  // pnpm starts a package's file, whatever its name, and not the link in `.bin`.
  const [, name] = /.*\bnode_modules\/(?:\.bin\/(?:\.\.\/)?)?(?:@[^/]+\/)?([^/]+?)(?:-cli)?\//.exec(`${script}/`) ?? []
  return name ?? basename(script)
}

/** A negative target is a group. A target that has exited is ignored. */
export function send(target: number, signal: NodeJS.Signals): void {
  // To the system, 0 is the runner's own group and -1 is every process.
  if (Math.abs(target) <= 1) return
  try {
    process.kill(target, signal)
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
