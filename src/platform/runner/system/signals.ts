/** Sends signals to the processes of a service, and knows the launchers that pass them on. */
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ProcessRow } from './process-table.ts'

const pollMs = 50
/** How long the reader of a pipe has to finish by itself. */
const flushMs = 1_000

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

/**
 * Signals a process. The reader in `node server.js | pino-pretty` gets the signal only if it outlasts the `others` that write to
 * it, because they would otherwise die of EPIPE while they drain.
 */
export async function sendInPipeOrder(
  row: ProcessRow,
  others: readonly ProcessRow[],
  signal: NodeJS.Signals,
): Promise<void> {
  const input = row.pipe(0)
  const hasWriter = (): boolean => others.some((one) => one.pid !== row.pid && one.pipe(1) === input)
  if (input === undefined || !hasWriter()) return send(row.pid, signal)
  while (hasWriter()) await sleep(pollMs, undefined, { ref: false })
  await sleep(flushMs, undefined, { ref: false })
  // Its id may belong to another process by now.
  if (row.pipe(0) === input) send(row.pid, signal)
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
