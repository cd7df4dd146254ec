/** The CLI's exit codes, and the mapping from error codes to them. */
import { isNitroError, type ErrorCode } from '../../base/index.ts'

/** Exit codes of every command. Only a server ends with 6. */
export const exitCodes = { ok: 0, error: 1, usage: 2, notFound: 3, lost: 4, unavailable: 5, noSpace: 7 } as const

/** Ends a command with an exit code, and without a further message. */
export class ExitWith extends Error {
  readonly exitCode: number

  constructor(exitCode: number) {
    super(`exit code ${exitCode}`)
    this.name = 'ExitWith'
    this.exitCode = exitCode
  }
}

const codeOf: Partial<Record<ErrorCode, number>> = {
  InvalidArgument: exitCodes.usage,
  NotFound: exitCodes.notFound,
  EndpointNotFound: exitCodes.notFound,
  LeaseNotFound: exitCodes.notFound,
  LeaseLost: exitCodes.lost,
  LockLost: exitCodes.lost,
  MemberUnknown: exitCodes.notFound,
  UserNotFound: exitCodes.notFound,
  RoleNotFound: exitCodes.notFound,
  Unavailable: exitCodes.unavailable,
  Timeout: exitCodes.unavailable,
  NotLeader: exitCodes.unavailable,
  ProposalDropped: exitCodes.unavailable,
  Overloaded: exitCodes.unavailable,
  Conflict: exitCodes.unavailable,
  ConnectionClosed: exitCodes.unavailable,
  NotBootstrapped: exitCodes.unavailable,
  ServiceNotFound: exitCodes.unavailable,
  NoSpace: exitCodes.noSpace,
}

/** The exit code for an error that a command threw. */
export function exitCodeFor(error: unknown): number {
  if (error instanceof ExitWith) return error.exitCode
  return isNitroError(error) ? (codeOf[error.code] ?? exitCodes.error) : exitCodes.error
}
