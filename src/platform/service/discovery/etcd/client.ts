/**
 * A client of etcd's JSON gateway, which logs in again when its token is no longer valid. See
 * https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/.
 */
import { NitroError, isNitroError } from '../../../../../base/index.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { secretOf, tlsOf } from '../../adapters/parameters.ts'
import type { Http } from '../registry/http.ts'
import { JsonClient } from '../registry/json-client.ts'
import type { JsonAnswer, JsonRequest } from '../registry/json-client.ts'

/** Makes a member that has no leader fail at once, and end its watches. */
const headers = { 'grpc-metadata-hasleader': 'true' }

export class EtcdClient {
  private readonly address: AdapterAddress
  private readonly context: AdapterContext
  private readonly prefix: string
  private readonly client: JsonClient
  /** Resolves with undefined if no login is needed. */
  private token: Promise<string | undefined> | undefined

  /** `prefix` is that of the keys which the app needs, for error messages. */
  constructor(address: AdapterAddress, context: AdapterContext, prefix: string, hosts: readonly string[], http: Http) {
    this.address = address
    this.context = context
    this.prefix = prefix
    this.client = new JsonClient({
      system: 'etcd',
      setting: address.setting,
      hosts,
      http,
      scheduler: context.scheduler,
      tls: () => tlsOf(address, context),
      explain: (status, said) => this.explain(status, said),
    })
  }

  /** Calls a method such as `kv/range`. */
  async call<T>(method: string, body: object, signal: AbortSignal): Promise<JsonAnswer<T>> {
    for (let isRepeated = false; ; isRepeated = true) {
      const token = this.currentToken()
      try {
        return await this.client.request<T>(requestOf(method, body, await token), signal, isAnswer)
      } catch (error) {
        // A token expires, and does not survive a restart of etcd or a change of its users. Authentication may also
        // have been enabled since the last login. In some of these cases etcd only denies the permission.
        const mayNeedLogin = isNitroError(error, 'InvalidAuthToken') || isNitroError(error, 'PermissionDenied')
        if (isRepeated || !mayNeedLogin) throw error
        if (this.token === token) this.token = undefined
      }
    }
  }

  /** Yields the messages of a watch, for as long as its connection lasts. */
  async *watch<T>(host: string, body: object, signal: AbortSignal): AsyncGenerator<T> {
    const request = requestOf('watch', { create_request: body }, await this.currentToken())
    yield* this.client.stream<T>({ ...request, host, waitMs: Infinity }, signal)
  }

  close(): void {
    this.client.close()
  }

  private currentToken(): Promise<string | undefined> {
    this.token ??= this.logIn().catch((error: unknown) => {
      this.token = undefined
      throw error
    })
    return this.token
  }

  private async logIn(): Promise<string | undefined> {
    const { user: name } = this.address
    if (name === undefined) return undefined
    const password = await secretOf(this.address, 'password', this.context)
    try {
      // All requests share the login, so none of their signals may end it.
      const request = requestOf('auth/authenticate', { name, password }, undefined)
      return (await this.client.request<{ token: string }>(request, undefined, isAnswer)).value.token
    } catch (error) {
      if (isNitroError(error, 'AuthNotEnabled')) return undefined
      throw error
    }
  }

  private explain(status: number, said: string): NitroError | undefined {
    const { setting, user } = this.address
    const login = `etcd://USER:PASSWORD@HOST in ${setting}`
    if (said.includes('authentication is not enabled')) return new NitroError('AuthNotEnabled', said)
    if (said.includes('authentication failed'))
      return new NitroError('AuthFailed', `etcd refuses the user or the password: correct ${login}`)
    const lacksToken = /invalid auth token|revision of auth store is old|user name is empty/.test(said)
    if (user === undefined && (lacksToken || status === 403))
      return new NitroError('AuthFailed', `etcd needs a login: write ${login}`)
    if (lacksToken) return new NitroError('InvalidAuthToken', `etcd does not accept the token that it gave (${said})`)
    if (said.includes('CommonName')) {
      const message = `etcd's JSON gateway takes no certificate with a common name: use one without, and write ${login}`
      return new NitroError('AuthFailed', message)
    }
    if (status === 403) {
      const remedy = `etcdctl role grant-permission ROLE --prefix readwrite ${this.prefix}`
      return new NitroError('PermissionDenied', `etcd refuses this app (${said}): "${remedy}" allows it`)
    }
    if (said.includes('lease not found')) return new NitroError('Unavailable', 'etcd has lost the lease of this app')
    if (said.includes('too large'))
      return new NitroError('LimitExceeded', `etcd refuses the app's entries (${said}): use less metadata`)
    if (status !== 404) return undefined
    const message = `the server has no JSON gateway of etcd 3.4 or later: check the host and the port in ${setting}, and etcd's enable-grpc-gateway`
    return new NitroError('InvalidArgument', message)
  }
}

function requestOf(method: string, body: object, token: string | undefined): JsonRequest {
  const credential = token === undefined ? undefined : (['authorization', token] as const)
  return { method: 'POST', path: `/v3/${method}`, headers, body, credential }
}

/** The answers of streaming methods are wrapped in `result` or `error`. */
function isAnswer(value: unknown): boolean {
  return ['header', 'result', 'error'].some((name) => name in Object(value))
}
