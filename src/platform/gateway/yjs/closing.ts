/** The close code and the reason with which an error ends a Yjs editor. */
import { asNitroError } from '../../../../base/index.ts'
import type { ErrorCode, NitroError } from '../../../../base/index.ts'

export const closeCodes = {
  goingAway: 1001,
  damaged: 1007,
  /** `ws` closes with this code by itself. */
  messageTooBig: 1009,
  tryAgainLater: 1013,
  /** After a close code from 4400 to 4499, y-websocket does not reconnect by itself. */
  firstPermanent: 4400,
  loginNeeded: 4401,
  tooLarge: 4413,
} as const

const byError: Partial<Record<ErrorCode, number>> = {
  MalformedFrame: closeCodes.damaged,
  InvalidArgument: 4400,
  KeyTooLarge: 4400,
  UnsupportedFormat: 4400,
  ProtocolMismatch: 4400,
  UserEmpty: closeCodes.loginNeeded,
  UserNotFound: closeCodes.loginNeeded,
  InvalidAuthToken: closeCodes.loginNeeded,
  AuthOldRevision: closeCodes.loginNeeded,
  PermissionDenied: 4403,
  DocumentGone: 4410,
}

export interface Closing {
  readonly code: number
  readonly reason: string
}

/** `tokenOption` is the provider's option that takes a token. */
export function closingOf(error: unknown, tokenOption: string): Closing {
  const { code, message } = asNitroError(error)
  const noLogin = `log in with ${tokenOption}; anonymous use needs a user public and a gateway with an identity`
  const advice = code === 'AuthOldRevision' || code === 'InvalidAuthToken' ? '; log in again' : ''
  return {
    code: byError[code] ?? closeCodes.tryAgainLater,
    reason: `${code}: ${code === 'UserEmpty' ? noLogin : message}${advice}`,
  }
}

/** Whether an error ends an editor until its user, its login or its document changes. */
export function isRefusal({ code }: NitroError): boolean {
  return (byError[code] ?? 0) >= closeCodes.firstPermanent
}
