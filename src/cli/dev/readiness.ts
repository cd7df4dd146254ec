/** Asks a server of a development cluster whether it is ready. */
import type { IncomingMessage } from 'node:http'
import { get as httpsGet } from 'node:https'
import { nodeHttp } from '../../../net/sockets/node-http.ts'

const probeMs = 1_000

/**
 * Returns the reason that `/readyz` gives for not being ready, or undefined if the server is ready. The server's
 * certificate is not verified.
 */
export async function notReadyReason(address: string, isEncrypted: boolean): Promise<string | undefined> {
  const get = isEncrypted ? httpsGet : nodeHttp().get
  const options = { agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(probeMs) }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(`${isEncrypted ? 'https' : 'http'}://${address}/readyz`, options, resolve).on('error', reject)
    })
    const body = (await response.setEncoding('utf8').toArray()).join('')
    return response.statusCode === 200 ? undefined : body.trim()
  } catch {
    return 'does not answer yet: is the machine busy?'
  }
}
