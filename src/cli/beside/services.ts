/** The runner and the gateway beside a node: `dev` and `server --services` keep both running as their children. */
import { join } from 'node:path'
import type { Logger, Scheduler } from '../../../base/index.ts'
import type { CliContext } from '../context.ts'
import { provideIdentity, type Member } from './identities.ts'
import { Kept, type LogRecord } from './kept.ts'
import { starter } from './process.ts'

export interface BesideOptions {
  readonly member: Member
  readonly endpoints: readonly string[]
  /** For the runner's directory and both identities. */
  readonly directory: string
  /** The name of the runner's host. */
  readonly host: string
  /** The gateway's address. */
  readonly listen: string
  /** That of its dashboard, or `off`. */
  readonly dashboardListen: string
  readonly isReadOnly: boolean
  /** Further arguments. */
  readonly runner: readonly string[]
  readonly gateway: readonly string[]
  readonly loggerOf: (name: 'runner' | 'gateway') => Logger
}

export interface Beside {
  readonly runner: Kept
  readonly gateway: Kept
  /** Where the gateway listens; undefined until it does. */
  address(): string | undefined
  /** The same for the dashboard. */
  dashboard(): string | undefined
}

/**
 * A child that complains may need another identity: permissions have come into force, or the authority is new. That is asked so often,
 * and once more after the last complaint, since the authority comes a moment after the permissions.
 */
const reviewMs = 10_000
const endpointsMax = 32

export function startBeside(context: CliContext, options: BesideOptions): Beside {
  const { clock, scheduler } = context
  const { member, directory, host, loggerOf } = options
  let address: string | undefined
  let dashboard: string | undefined
  const keep = (name: 'runner' | 'gateway', readyMessage: string, args: () => readonly string[]): Kept => {
    const path = join(directory, `${name}-identity.json`)
    const provide = (): ReturnType<typeof provideIdentity> => provideIdentity(context, member, `nitro/${name}`, path)
    let isPlain = false
    const complained = twice(scheduler, reviewMs, () => {
      provide().then(
        (identity) => identity?.isNew === true && kept.restart(),
        () => undefined,
      )
    })
    const onRecord = ({ level, msg, fields }: LogRecord): void => {
      if (name === 'gateway' && msg === readyMessage) address = String(fields['address'])
      if (name === 'gateway' && msg === 'the dashboard listens') dashboard = String(fields['address'])
      if (level === 'warn' || level === 'error') complained()
    }
    const kept = new Kept({
      clock,
      scheduler,
      readyMessage,
      onRecord,
      logger: loggerOf(name),
      start: starter(context),
      async args() {
        const identity = await provide().catch((error: unknown) => {
          // What has needed no identity before starts also while the member is away.
          if (!isPlain) throw error
        })
        isPlain = identity === undefined
        const endpoints = [...new Set([...options.endpoints, ...(identity?.endpoints ?? [])])].slice(0, endpointsMax)
        return [...args(), '--endpoints', endpoints.join(','), ...(identity === undefined ? [] : ['--identity', path])]
      },
    })
    return kept
  }
  return {
    runner: keep('runner', 'the runner is ready', () => [
      ...['service', 'runner', '--data-dir', join(directory, 'runner'), '--name', host, ...options.runner],
    ]),
    // A free port that it has taken stays its port.
    gateway: keep('gateway', 'listening', () => [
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

/** Makes a function after whose call `run` runs at most every `ms` milliseconds, and at least once a whole `ms` later. */
function twice(scheduler: Scheduler, ms: number, run: () => void): () => void {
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

/** Resolves when `work` has, with true; or with false after `ms` milliseconds, or when the signal aborts. */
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
