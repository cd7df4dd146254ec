/** Opens outgoing links over WebSocket in Node. */
import type { ClientRequest } from 'node:http'
import type { Socket } from 'node:net'
import type { ClientOptions } from 'ws'
import { messageOf, NitroError, present } from '../../base/index.ts'
import { socketAddressOf } from './bind.ts'
import { dialTimer } from './dial-timer.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import { isUrl, linkPath, readEndpoint } from '../link/endpoint.ts'
import type { DialOptions, Link } from '../link/transport.ts'
import { closeTimeoutMs, plainRefused, type LinkSettings } from './wslink-options.ts'
import { lookup } from './system-names.ts'
import { loadedWs } from './ws-loader.ts'
import { WsLink } from './wslink.ts'

/** Opens a link to `address`. With `over`, uses the socket that it returns instead of connecting. */
export function dial(
  address: string,
  options: DialOptions,
  settings: LinkSettings,
  over?: () => Socket,
  security?: LinkSecurity,
): Promise<Link> {
  return new Promise((resolve, reject) => {
    const { signal } = options
    const cancelled = (): NitroError => new NitroError('Cancelled', `dialing ${address} was cancelled`)
    if (signal?.aborted === true) {
      over?.().destroy()
      return reject(cancelled())
    }
    let request: ClientRequest | undefined
    // `ws` has the option `closeTimeout`, but its type declarations lack it.
    const wsOptions: ClientOptions & { closeTimeout: number } = {
      perMessageDeflate: false,
      followRedirects: false,
      maxPayload: settings.limits.maxFrameBytes,
      generateMask: zeroMask,
      ...(over === undefined ? { lookup } : { createConnection: over }),
      closeTimeout: closeTimeoutMs,
      finishRequest: (begun) => void (request = begun.end()),
    }
    const { WebSocket } = loadedWs()
    const ws = new WebSocket(urlOf(address, over !== undefined), wsOptions)
    let socket: Socket | undefined
    const giveUp = (error: NitroError): void => {
      settle()
      reject(error)
      ws.on('error', () => {})
      ws.terminate()
    }
    const unavailable = (why: string, cause?: Error): NitroError =>
      new NitroError('Unavailable', `cannot reach ${address}: ${why}`, {
        details: { address },
        cause,
      })
    const timer = dialTimer(
      settings.scheduler,
      options,
      () => request?.socket,
      (why) => giveUp(unavailable(why)),
    )
    const abort = (): void => giveUp(cancelled())
    const fail = (error: Error): void => giveUp(unavailable(messageOf(error), error))
    const settle = (): void => {
      timer.cancel()
      signal?.removeEventListener('abort', abort)
      ws.off('error', fail)
    }
    signal?.addEventListener('abort', abort, { once: true })
    ws.once('upgrade', (response) => {
      socket = response.socket
    })
    ws.once('unexpected-response', (_request, { statusCode }) => {
      const needsTls = new NitroError('EncryptionRequired', `${address} takes no plain text`, { details: { address } })
      giveUp(statusCode === plainRefused ? needsTls : unavailable(`it answers with status ${statusCode}`))
    })
    ws.on('error', fail)
    ws.once('open', () => {
      settle()
      resolve(
        new WsLink(ws, present(socket, 'socket of the upgrade'), {
          ...settings,
          silenceMs: options.silenceMs,
          masked: true,
          remote: address,
          security,
        }),
      )
    })
  })
}

/** Makes the mask key zero, which leaves the payload as it is; see {@link Outbox}. */
function zeroMask(key: Buffer): void {
  key.fill(0)
}

function urlOf(address: string, isConnected: boolean): string {
  if (!isUrl(address)) return `ws://${'path' in socketAddressOf(address) ? 'localhost' : address}${linkPath}`
  // An existing socket already does its own encryption, so `ws` must not add TLS.
  return isConnected && readEndpoint(address).isSecure === true ? `ws${address.slice('wss'.length)}` : address
}
