/** How the two ends of a link tell each other why it ends: by a code and a short text, as close frames of WebSockets carry them. */
import { isErrorCode, NitroError, utf8 } from '../../base/index.ts'

/** As RFC 6455 section 5.5 has it for WebSockets. */
const reasonMaxBytes = 123
/** The code of a close frame whose text begins with one of our own error codes. */
export const ownCloseCode = 4000

export function tooLarge(message: string): NitroError {
  return new NitroError('FrameTooLarge', message)
}

/** How a link tells the reason of its end: the code, and as much of the message as fits. */
export function reasonOf(error: NitroError): string {
  let reason = `${error.code}: ${error.message}`
  while (utf8(reason).length > reasonMaxBytes) reason = reason.slice(0, -1)
  return reason
}

/** The error that {@link reasonOf} tells of; undefined for other texts. */
export function saidReason(said: string): NitroError | undefined {
  const name = said.split(':', 1)[0] ?? ''
  return isErrorCode(name) ? new NitroError(name, said.slice(name.length + 2)) : undefined
}

/** What a close frame says, as an error; undefined if the link ended in order (RFC 6455 section 7.4.1). */
export function closeError(code: number, said: string): NitroError | undefined {
  if (code === 1000 || code === 1005) return undefined
  const own = code === ownCloseCode ? saidReason(said) : undefined
  if (own !== undefined) return own
  if (code === 1009) return tooLarge('the other side refused a frame above its limit')
  if (code === 1002 || code === 1003 || code === 1007) {
    return new NitroError('MalformedFrame', `the other side could not decode a frame (${code})`)
  }
  return new NitroError('ConnectionClosed', `the connection broke (${code}${said === '' ? '' : `: ${said}`})`)
}
