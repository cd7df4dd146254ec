/** Starts the server processes of `nitrostate dev`, waits until they are ready, and stops them. */
import { join, resolve } from 'node:path'
import { homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { startChild, type Child, type ChildEnd } from './child.ts'
import { notReadyReason } from './readiness.ts'

/** Options of {@link startCluster}. */
export interface ClusterOptions {
  readonly nodes: number
  readonly port: number
  readonly directory: string
  readonly consensus: string | undefined
  /** The public key of the BFT operator, who may change the membership. */
  readonly operator: string | undefined
  readonly programs: string | undefined
  readonly acceptChangedResults?: boolean | undefined
  /** Comma-separated origins of the web pages that may connect. */
  readonly allowOrigin: string | undefined
  /** Settings for encryption; none for plain text. */
  readonly encryption: readonly string[]
  /** Called with each line of a node that a person should see. */
  readonly onProblem: (name: string, line: string) => void
}

/** One node, and the address on which it listens. */
export interface ClusterNode {
  readonly address: string
  readonly child: Child
}

interface ReadyOptions {
  readonly timeoutMs: number
  readonly signal: AbortSignal
  readonly isEncrypted: boolean
}

const host = '127.0.0.1'
const pollMs = 50
/** How long a server may take to stop before it is killed. Servers limit themselves to less than this. */
const childGraceMs = 5000
const killAfterMs = 7000

/** The ports that a cluster uses. */
export function clusterPorts(nodes: number, port: number): readonly number[] {
  return Array.from({ length: nodes }, (_, at) => port + at)
}

/** Starts all servers at once. */
export function startCluster(context: CliContext, options: ClusterOptions): readonly ClusterNode[] {
  const addresses = clusterPorts(options.nodes, options.port).map((port) => `${host}:${port}`)
  const peers = addresses.map((address, at) => `n${at + 1}=${address}`).join(',')
  return addresses.map((address, at) => {
    const name = `n${at + 1}`
    const own = ['--name', name, '--data-dir', join(options.directory, name), '--listen', address, '--peers', peers]
    if (options.consensus !== undefined) own.push('--consensus', options.consensus)
    if (options.operator !== undefined) own.push('--operator', options.operator)
    const programs = options.programs === undefined ? [] : ['--programs', options.programs]
    const origins = options.allowOrigin === undefined ? [] : ['--allow-origin', options.allowOrigin]
    const args = [
      ...own,
      ...[
        '--log-format',
        'json',
        '--log-level',
        'info',
        '--shutdown-grace-ms',
        String(childGraceMs),
        '--exit-with-parent',
      ],
      ...programs,
      ...(options.acceptChangedResults === true ? ['--accept-changed-results'] : []),
      ...origins,
      ...options.encryption,
    ]
    const child = startChild({
      name,
      mainPath: context.mainPath,
      args,
      restartArgs: ['server', ...own, ...absolute(programs), ...origins, ...options.encryption, '--exit-with-parent'],
      environment: context.environment,
      logPath: join(options.directory, `${name}.log`),
      colors: context.colors,
      onProblem: (line) => options.onProblem(name, line),
    })
    return { address, child }
  })
}

/** Absolute paths of the modules, so that they can be found from another directory. */
function absolute(programs: readonly string[]): readonly string[] {
  const [flag, files] = programs
  if (flag === undefined || files === undefined) return []
  return [
    flag,
    files
      .split(',')
      .map((file) => resolve(homePath(file.trim())))
      .join(','),
  ]
}

/**
 * Waits until every server reports that it is ready. Resolves with the problem if a server ends before that, or if it takes longer
 * than `timeoutMs`. Resolves with undefined when all servers are ready, or `signal` aborts.
 */
export async function untilReady(
  context: CliContext,
  nodes: readonly ClusterNode[],
  { timeoutMs, signal, isEncrypted }: ReadyOptions,
): Promise<string | undefined> {
  const deadline = context.clock.monotonicMs() + timeoutMs
  let problem: string | undefined
  for (const { child } of nodes) {
    void child.ended.then(
      (end) => (problem ??= `${child.name} ended with ${endText(end)} while the cluster was starting`),
    )
  }
  const waiting = new Map(nodes.map((node) => [node, '']))
  while (!signal.aborted && problem === undefined) {
    for (const node of [...waiting.keys()]) {
      const reason = await notReadyReason(node.address, isEncrypted)
      if (reason === undefined) waiting.delete(node)
      else waiting.set(node, reason)
    }
    if (waiting.size === 0) return undefined
    if (context.clock.monotonicMs() > deadline) {
      const reasons = [...waiting].map(([{ child }, reason]) => `${child.name} (${reason})`)
      return `not ready after ${timeoutMs / 1000} s: ${reasons.join(', ')}`
    }
    await new Promise<void>((resolve) => context.scheduler.after(pollMs, resolve))
  }
  return signal.aborted ? undefined : problem
}

/** Asks all servers to stop. Kills servers that still run after a grace time, or at once when `hurry` aborts. */
export async function stopCluster(
  context: CliContext,
  nodes: readonly ClusterNode[],
  force: AbortSignal,
): Promise<void> {
  const killAll = (): void => nodes.forEach(({ child }) => child.kill())
  const timer = context.scheduler.after(killAfterMs, killAll)
  force.addEventListener('abort', killAll, { once: true })
  for (const { child } of nodes) child.stop()
  await Promise.all(nodes.map(({ child }) => child.ended))
  timer.cancel()
}

/** Describes how a child exited: `exit code 1` or `signal SIGKILL`. */
export function endText({ code, signal }: ChildEnd): string {
  return signal === null ? `exit code ${code ?? 'unknown'}` : `signal ${signal}`
}
