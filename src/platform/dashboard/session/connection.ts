/**
 * The lifecycle of the dashboard's client: connects through the gateway, logs in, polls the user's permissions, and
 * closes when the login ends.
 */
import { NitroError, silentLogger, systemScheduler } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import { webTransport } from '../../../../net/index.ts'
import type { WebSocketPort } from '../../../../net/index.ts'
import { connect } from '../../../client/web.ts'
import type { Client, ConnectOptions, RemoteClient } from '../../../client/web.ts'
import { whenAborted } from '../../../waiting/index.ts'
import { pause } from '../components/live.ts'
import { isLoginError, isLoginErrorCode, saveLogin, onDeviceLogout, optionsOf } from './login.ts'
import type { Login } from './login.ts'
import type { CurrentUser } from './rights.ts'
import { SocketWithSecret, fetchSettings } from './secret.ts'
import { dashboardClient, probeBeforeRedial } from './transport.ts'
import { readCurrentUser } from './current-user.ts'

const pollIntervalMs = 2000
const logoutTimeoutMs = 5000

// The types of the DOM let a WebSocket send no view of shared memory, which a frame never is.
const Socket = SocketWithSecret as new (url: string) => WebSocket & WebSocketPort
const sockets = webTransport({ scheduler: systemScheduler, WebSocket: Socket })

/** Shared by all connections, because the browser counts their failures together. */
const transport = probeBeforeRedial(sockets, async (timeoutMs) => {
  const late = new AbortController()
  const timer = systemScheduler.after(timeoutMs, () => late.abort())
  const asked = fetchSettings({ method: 'HEAD', cache: 'no-store', signal: late.signal })
  return (await asked.finally(() => timer.cancel())).ok
})

/** Connects through the gateway that has served the page: to any member, or to the one of this name. Throws what `connect` throws. */
export function connectViaGateway(options: Partial<ConnectOptions>, member?: string): Promise<Client> {
  const url = new URL('v1/link', location.href)
  if (member !== undefined) url.searchParams.set('member', member)
  const way = { endpoints: [url.href], ports: { transport } }
  return connect({ ...options, ...way, name: dashboardClient, followLeader: false, failFast: true })
}

export interface Connection {
  readonly login: Login
  readonly client: Client
  readonly who: CurrentUser
  /** Aborted when the login becomes invalid or the user logs out. */
  readonly ending: AbortController
}

/** Throws what `connect` throws, and `UserEmpty` if a login is needed. */
export async function openConnection(login: Login, connectTimeoutMs = 40_000): Promise<Connection> {
  const ending = new AbortController()
  // If its login is rejected on a reconnect, or another tab has logged out of it, the client only logs a warning and retries.
  const warn: Logger['warn'] = (facts) => {
    if (isLoginErrorCode((facts as { readonly code?: unknown }).code)) ending.abort()
  }
  const client = await connectViaGateway({ ...optionsOf(login), logger: { ...silentLogger, warn }, connectTimeoutMs })
  try {
    if (login.kind !== 'none') saveLogin(login, client.token)
    return { login, client, who: await readCurrentUser(client), ending }
  } catch (error) {
    await client.close()
    throw error
  }
}

/** Reports each change of the user's permissions until the login ends, and then closes the client. */
export async function monitorConnection(
  { login, client, who, ending }: Connection,
  changed: (who: CurrentUser) => void,
): Promise<void> {
  const { signal } = ending
  const leave = onDeviceLogout(() => login.kind === 'device' && ending.abort())
  let known = JSON.stringify(who)
  const ask = async (): Promise<void> => {
    const { token } = client
    try {
      const now = await readCurrentUser(client)
      if (signal.aborted) return
      saveLogin(login, client.token)
      const before = known
      known = JSON.stringify(now)
      if (known !== before) changed(now)
    } catch (error) {
      // If the token was renewed during the request, the error concerns only the old token.
      if (isLoginError(error) && (client.token === token || client.token === undefined)) ending.abort(error)
    }
  }
  const poll = async (): Promise<void> => {
    while (!signal.aborted) await pause(pollIntervalMs, signal).then(ask)
  }
  await Promise.race([poll(), whenAborted(signal)])
  leave()
  await client.close()
}

/** Ends the login of a token in the cluster. It uses a connection of its own, which that does not interrupt. */
export async function endLogin(token: string): Promise<void> {
  const client = (await connectViaGateway({ connectTimeoutMs: logoutTimeoutMs })) as RemoteClient<[]>
  await client.call('auth.logout', { token }, { timeoutMs: logoutTimeoutMs }).finally(() => void client.close())
}

/** The abort reason when the user logs out. */
export const loggedOut = new NitroError('Closed', 'logged out')
