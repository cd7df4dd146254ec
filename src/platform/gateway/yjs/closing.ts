/** Closes a Yjs editor's WebSocket with the close code and reason that match an error. */
import type { WebSocket } from 'ws'
import { asNitroError } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import { encodeDenial } from './messages.ts'

/** After a close code from 4400 to 4499, y-websocket does not reconnect by itself. */
const firstPermanentCode = 4400
/** The close code of every error that `closeCodes` lacks. */
const tryAgainLater = 1013
const closeCodes: Partial<Record<ErrorCode, number>> = {
  MalformedFrame: 1007,
  InvalidArgument: 4400,
  KeyTooLarge: 4400,
  UnsupportedFormat: 4400,
  ProtocolMismatch: 4400,
  UserEmpty: 4401,
  UserNotFound: 4401,
  InvalidAuthToken: 4401,
  AuthOldRevision: 4401,
  PermissionDenied: 4403,
  DocumentGone: 4410,
}
/** The longest reason that fits a close frame (RFC 6455, section 5.5). */
const reasonBytesMax = 123
const noLogin =
  "log in with protocols: ['Bearer', token]; anonymous use needs a user public and a gateway with an identity"

export function closeWith(socket: WebSocket, error: unknown): void {
  const { code, message } = asNitroError(error)
  const reason = `${code}: ${code === 'UserEmpty' ? noLogin : message}`
  const closeCode = closeCodes[code] ?? tryAgainLater
  if (closeCode >= firstPermanentCode) socket.send(encodeDenial(reason))
  const asciiReason = reason.replaceAll(/[^ -~]/g, '?')
  socket.close(closeCode, asciiReason.slice(0, reasonBytesMax))
  // A paused socket would never read the editor's close frame.
  socket.resume()
}
