/** Writes and applies HTTP/2 SETTINGS frames (RFC 9113, section 6.5). */
import { ConnectionError, errorCodes, initialFrameBytes, frameTypes, settings, largestWindowBytes } from './frames.ts'
import type { Sender } from './sender.ts'

/** The largest value for the length of a frame that a client may ask for. */
const frameBytesMost = 0xff_ffff
/** The size of the dynamic table until a setting changes it. */
const tableBytes = 4096

/** Sends the settings of this side. */
export function writeSettings(sender: Sender, wanted: readonly (readonly [setting: number, value: number])[]): void {
  const bytes = Buffer.alloc(6 * wanted.length)
  for (const [at, [setting, value]] of wanted.entries()) {
    bytes.writeUInt16BE(setting, 6 * at)
    bytes.writeUInt32BE(value, 6 * at + 2)
  }
  sender.frame(bytes.length, frameTypes.settings, 0, 0)
  sender.output.copy(bytes)
}

/** Applies the client's settings to everything sent from then on. Throws ConnectionError. */
export function readSettings(sender: Sender, bytes: Buffer, at: number, end: number): void {
  for (; at < end; at += 6) {
    const value = bytes.readUInt32BE(at + 2)
    switch (bytes.readUInt16BE(at)) {
      case settings.enablePush:
        check(value <= 1, errorCodes.protocolError)
        break
      case settings.initialWindowSize:
        check(value <= largestWindowBytes, errorCodes.flowControlError)
        sender.streamWindow = value
        break
      case settings.maxFrameSize:
        check(value >= initialFrameBytes && value <= frameBytesMost, errorCodes.protocolError)
        break
      case settings.headerTableSize:
        // This side does not use the dynamic table. But a client that makes its table smaller must be told the new size.
        if (value < tableBytes) sender.mustEmptyTable = true
    }
  }
}

function check(isAllowed: boolean, code: typeof errorCodes.protocolError | typeof errorCodes.flowControlError): void {
  if (!isAllowed) throw new ConnectionError(code, 'a setting has a value that it can not have')
}
