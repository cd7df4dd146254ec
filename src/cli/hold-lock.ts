/**
 * Implements `nitrostate lock` and `elect`: holds a lock or a leadership while a child command runs, or until Ctrl-C.
 */
import { NitroError, isNitroError } from '../../base/index.ts'
import type { Hold } from '../api/index.ts'
import { note, type CliContext } from './context.ts'
import { ExitWith, exitCodes } from './exit-codes.ts'
import { reportFailure } from './failure.ts'
import { printRecord } from './output.ts'
import type { SharedOptions } from './shared-options.ts'

/** Describes the lock or leadership, and the command to run under it. */
export interface HoldRequest {
  readonly name: string
  /** The command to run, with its arguments; empty for none. */
  readonly child: readonly string[]
  /** How long the command may take to end after it was asked to, in milliseconds. */
  readonly graceMs: number
  acquire(signal: AbortSignal): Promise<Hold>
}

/**
 * Acquires the lock or leadership, runs the command or waits for Ctrl-C, and gives it back. Throws `LockLost` (exit code 4) if it was
 * lost, and `ExitWith` with 1 if it was not acquired, or with the command's own exit code if the command failed.
 */
export async function holdFor(context: CliContext, shared: SharedOptions, request: HoldRequest): Promise<void> {
  const interrupt = new AbortController()
  /** Terminates the child if the lock is lost, or if this process gets a signal that the child did not get itself. */
  const end = new AbortController()
  const stopListening = context.onInterrupt((signal) => {
    interrupt.abort()
    if (signal !== 'SIGINT' || !context.stdin.isTerminal) end.abort()
  })
  try {
    await using hold = await acquireOrFail(context, request, interrupt.signal)
    hold.signal.addEventListener('abort', () => end.abort())
    if (request.child.length > 0) await runUnder(context, shared, request, hold, end.signal)
    else await holdUntilInterrupted(context, shared, request, hold, interrupt.signal)
  } finally {
    stopListening()
  }
}

async function acquireOrFail(context: CliContext, { name, acquire }: HoldRequest, signal: AbortSignal): Promise<Hold> {
  try {
    return await acquire(signal)
  } catch (error) {
    const isLate = isNitroError(error, 'Timeout') && error.details['waitMs'] !== undefined
    if (!isLate && !signal.aborted) throw error
    if (isLate)
      throw await reportFailure(
        context,
        exitCodes.error,
        `${name} is held by others`,
        'see who holds it with "nitrostate locks"',
      )
    await note(context, `Stopped waiting for ${name}.`)
    throw new ExitWith(exitCodes.error)
  }
}

async function runUnder(
  context: CliContext,
  { endpoints }: SharedOptions,
  { name, child, graceMs }: HoldRequest,
  hold: Hold,
  signal: AbortSignal,
): Promise<void> {
  const [command = '', ...args] = child
  const code = await context.runChild({
    command,
    args,
    input: new Uint8Array(),
    sharesInput: true,
    stop: { signal, killAfterMs: graceMs },
    environment: {
      NITROSTATE_NAME: name,
      NITROSTATE_TOKEN: String(hold.token),
      NITROSTATE_LEASE: String(hold.lease),
      NITROSTATE_ENDPOINTS: endpoints.join(','),
    },
  })
  if (hold.state === 'lost') throw lockLostError(name, hold)
  if (code !== 0) throw new ExitWith(code)
}

async function holdUntilInterrupted(
  context: CliContext,
  { output = 'table' }: SharedOptions,
  { name }: HoldRequest,
  hold: Hold,
  interrupt: AbortSignal,
): Promise<void> {
  const { token, lease } = hold
  await printRecord(context, output, { name, token, lease }, 'token')
  await note(context, `Holding ${name}. Press Ctrl-C to release it.`)
  if (!interrupt.aborted && !hold.signal.aborted) {
    await new Promise<void>((resolve) => {
      for (const signal of [interrupt, hold.signal]) signal.addEventListener('abort', () => resolve())
    })
  }
  if (hold.state === 'lost') throw lockLostError(name, hold)
}

function lockLostError(name: string, hold: Hold): NitroError {
  let cause: unknown = hold.signal.reason
  while (isNitroError(cause) && isNitroError(cause.cause)) cause = cause.cause
  const why = isNitroError(cause) && cause.code !== 'LockLost' ? `: ${cause.message}` : ''
  return new NitroError('LockLost', `${name} was lost${why}`, {
    details: { token: hold.token },
    cause: hold.signal.reason,
  })
}
