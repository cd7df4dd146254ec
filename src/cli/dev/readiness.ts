/** Asks a server of a development cluster whether it is ready. Not by `fetch`, which takes long to load, while the servers load theirs. */
import type { IncomingMessage } from 'node:http'
import { nodeHttp } from '../../../net/sockets/node-http.ts'

const probeMs = 1_000

/** The server's own text about what it still waits for; undefined when it is ready. The server need not prove who it is. */
export async function missing(address: string, isEncrypted: boolean): Promise<string | undefined> {
  const { get } = isEncrypted ? await import('node:https') : nodeHttp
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
