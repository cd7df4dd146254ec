/** Sends the dashboard's HTTP requests to its gateway, with the user's token. */
import { NitroError } from '../../../../base/index.ts'
import { secretHeader } from '../session/secret.ts'
import type { Session } from '../session/session.ts'

export interface RequestOptions {
  readonly signal: AbortSignal
  readonly method?: string
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
}

/** Throws `Unavailable` if the gateway does not answer. */
export async function fetchFromGateway(
  { client: { token }, namespace }: Session,
  path: string,
  options: RequestOptions,
): Promise<Response> {
  const login = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const headers = { ...options.headers, ...login, ...secretHeader(), 'nitro-namespace': namespace }
  try {
    return await fetch(path, { ...options, headers })
  } catch (cause) {
    throw new NitroError('Unavailable', 'the gateway does not answer', { cause })
  }
}

/** Requests `GET /v1/WHAT` for the selected namespace. Also throws if the gateway responds with an error. */
export async function read(
  session: Session,
  what: 'endpoints' | 'logs' | 'stats' | 'traffic',
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<Response> {
  const search = new URLSearchParams({ namespace: session.namespace, ...query }).toString()
  const response = await fetchFromGateway(session, `v1/${what}?${search}`, { signal })
  if (response.ok) return response
  const { message } = (await response.json().catch(() => ({}))) as { readonly message?: string }
  throw new Error(message ?? `the gateway answers ${response.status}`)
}

/** Yields the response text as it arrives. Leaving the loop cancels the request. Throws `ConnectionClosed`. */
export async function* textsOf({ body }: Response): AsyncIterable<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  if (reader === undefined) return
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) yield part.value
  } catch (cause) {
    throw new NitroError('ConnectionClosed', 'the answer of the gateway broke off', { cause })
  } finally {
    reader.cancel().catch(() => undefined)
  }
}
