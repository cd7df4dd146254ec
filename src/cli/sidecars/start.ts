/**
 * Runs a runner and an HTTP gateway as sidecars: supervised child processes of `nitrostate dev` or `nitrostate server
 * --services`.
 */
import { join } from 'node:path'
import type { Logger, Scheduler } from '../../../base/index.ts'
import type { CliContext } from '../context.ts'
import { provideIdentity, type Member } from './identities.ts'
import { SupervisedChild, type LogRecord } from './supervised-child.ts'
import { sidecarSpawner } from './process.ts'

export interface SidecarOptions {
  readonly member: Member
  readonly endpoints: readonly string[]
  /** Whether `endpoints` come from `--peers`. Those of an identity are then left out: the cluster may have moved away from them. */
  readonly hasPeers?: boolean | undefined
  /** Holds the runner's data directory and both identity files. */
  readonly directory: string
  /** The name of the runner's host. */
  readonly host: string
  /** The gateway's address. */
  readonly listen: string
  /** The dashboard's address, or `off`. */
  readonly dashboardListen: string
  readonly isReadOnly: boolean
  /** Extra command-line arguments for each sidecar. */
  readonly runner: readonly string[]
  readonly gateway: readonly string[]
  readonly loggerOf: (name: 'runner' | 'gateway') => Logger
}

export interface Sidecars {
  readonly runner: SupervisedChild
  readonly gateway: SupervisedChild
  /** Where the gateway listens; undefined until it does. */
  address(): string | undefined
  /** Where the dashboard listens; undefined until it does. */
  dashboard(): string | undefined
}

/**
 * A sidecar that logs warnings or errors may need a new identity, because authentication was enabled or the certificate
 * authority changed. The identity is then checked at this interval, and once more after the last warning, since the
 * authority is created shortly after authentication is enabled.
 */
const identityCheckMs = 10_000
const endpointsMax = 32

export function startSidecars(context: CliContext, options: SidecarOptions): Sidecars {
  const { clock, scheduler } = context
  const { member, directory, host, loggerOf } = options
  let address: string | undefined
  let dashboard: string | undefined
  const supervise = (
    name: 'runner' | 'gateway',
    readyMessage: string,
    args: () => readonly string[],
  ): SupervisedChild => {
    const path = join(directory, `${name}-identity.json`)
    const provide = (): ReturnType<typeof provideIdentity> => provideIdentity(context, member, `nitro/${name}`, path)
    let isPlain = false
    const recheckIdentity = throttleWithFollowUp(scheduler, identityCheckMs, () => {
      provide().then(
        (identity) => identity?.isNew === true && child.restart(),
        () => undefined,
      )
    })
    const onRecord = ({ level, msg, fields }: LogRecord): void => {
      if (name === 'gateway' && msg === readyMessage) address = String(fields['address'])
      if (name === 'gateway' && msg === 'the dashboard listens') dashboard = String(fields['address'])
      if (level === 'warn' || level === 'error') recheckIdentity()
    }
    const child = new SupervisedChild({
      clock,
      scheduler,
      readyMessage,
      onRecord,
      logger: loggerOf(name),
      start: sidecarSpawner(context),
      async args() {
        const identity = await provide().catch((error: unknown) => {
          // A sidecar that needed no identity last time can start even while the member is unreachable.
          if (!isPlain) throw error
        })
        isPlain = identity === undefined
        const stored = options.hasPeers === true ? [] : (identity?.endpoints ?? [])
        const endpoints = [...new Set([...options.endpoints, ...stored])].slice(0, endpointsMax)
        return [...args(), '--endpoints', endpoints.join(','), ...(identity === undefined ? [] : ['--identity', path])]
      },
    })
    return child
  }
  return {
    runner: supervise('runner', 'the runner is ready', () => [
      ...['service', 'runner', '--data-dir', join(directory, 'runner'), '--name', host, ...options.runner],
    ]),
    // After a restart the gateway reuses the ports that it bound before.
    gateway: supervise('gateway', 'listening', () => [
      ...['gateway', 'http', '--listen', address ?? options.listen, '--host', host, ...options.gateway],
      ...[
        '--dashboard-listen',
        dashboard ?? options.dashboardListen,
        ...(options.isReadOnly ? ['--dashboard-read-only'] : []),
      ],
    ]),
    address: () => address,
    dashboard: () => dashboard,
  }
}

/**
 * Returns a trigger that calls `run` at most once every `ms` milliseconds. Each trigger causes two more runs, so the
 * last run is at least `ms` after the trigger.
 */
function throttleWithFollowUp(scheduler: Scheduler, ms: number, run: () => void): () => void {
  let left = 0
  const round = (): void => {
    run()
    if (--left > 0) scheduler.after(ms, round)
  }
  return () => {
    const isIdle = left === 0
    left = 2
    if (isIdle) round()
  }
}

/** Resolves with true when `work` resolves, or with false after `ms` milliseconds or when the signal aborts. */
export function within(
  { scheduler }: CliContext,
  ms: number,
  work: Promise<unknown>,
  signal?: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isDone: boolean): void => {
      timer.cancel()
      resolve(isDone)
    }
    const timer = scheduler.after(ms, () => end(false))
    if (signal?.aborted === true) end(false)
    signal?.addEventListener('abort', () => end(false), { once: true })
    void work.then(() => end(true))
  })
}
