/** Converts between errors and the close reasons of links: a code and a short text, as in a WebSocket close frame. */
import { isErrorCode, NitroError, utf8 } from '../../base/index.ts'

/** The limit for WebSocket close reasons (RFC 6455, section 5.5). */
const reasonMaxBytes = 123
/** The code of a close frame whose text begins with one of our own error codes. */
export const ownCloseCode = 4000

export function tooLarge(message: string): NitroError {
  return new NitroError('FrameTooLarge', message)
}

/** Formats an error as a close reason: its code, and as much of the message as fits. */
export function reasonOf(error: NitroError): string {
  let reason = `${error.code}: ${error.message}`
  while (utf8(reason).length > reasonMaxBytes) reason = reason.slice(0, -1)
  return reason
}

/** The inverse of {@link reasonOf}. Returns undefined for any other text. */
export function parseReason(text: string): NitroError | undefined {
  const name = text.split(':', 1)[0] ?? ''
  return isErrorCode(name) ? new NitroError(name, text.slice(name.length + 2)) : undefined
}

/** Converts a close frame to an error. Returns undefined for a normal closure (RFC 6455, section 7.4.1). */
export function closeError(code: number, text: string): NitroError | undefined {
  if (code === 1000 || code === 1005) return undefined
  const own = code === ownCloseCode ? parseReason(text) : undefined
  if (own !== undefined) return own
  if (code === 1009) return tooLarge('the other side refused a frame above its limit')
  if (code === 1002 || code === 1003 || code === 1007) {
    return new NitroError('MalformedFrame', `the other side could not decode a frame (${code})`)
  }
  return new NitroError('ConnectionClosed', `the connection broke (${code}${text === '' ? '' : `: ${text}`})`)
}
