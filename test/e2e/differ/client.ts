/** Sends generated requests to one server, and keeps the tokens of its users. */
import { Caller } from '../../gateway/etcd/caller.ts'
import { messageOf } from './requests.ts'
import type { Fields, Request } from './requests.ts'
import { authRequest } from './users.ts'

export class Client {
  private readonly caller: Caller
  private readonly tokens = new Map([['stranger', 'unknown.1']])
  private readonly firstTokens = new Map<string, string>()

  constructor(address: string) {
    this.caller = new Caller(address)
  }

  open(path: string, message: Request['message'], user = 'root') {
    const token = this.tokens.get(user)
    return this.caller.open(path, message as 'WatchRequest', token === undefined ? {} : { token })
  }

  /** Resolves with the first response, or with the error. Revisions count from `began`. */
  async ask({ path, message, fields, user }: Request, began = 2) {
    const isLogin = message === 'AuthenticateRequest'
    const call = this.open(path, message, isLogin ? 'nobody' : user)
    call.send(messageOf(fields, began))
    if (message !== 'WatchRequest') call.end()
    const response = await call.next().catch(() => undefined)
    if (response === undefined) return { ...(await call.outcome), response }
    if (message === 'WatchRequest') call.cancel()
    if (isLogin) this.tokens.set(fields['name'], response.token)
    return { code: 0, text: '', response }
  }

  /** The response of a request that must succeed. */
  async ok(request: Request) {
    const { code, text, response } = await this.ask(request)
    if (code !== 0) throw new Error(`${request.path}: ${code} ${text}`)
    return response
  }

  /** Enables authentication, and leaves root, ada and bob logged in. Ada has the role one and bob the role two. */
  async resetUsers(): Promise<void> {
    const auth = (method: string, fields?: Fields) => this.ok(authRequest(method, fields))
    const password = 'secret'
    if (!this.tokens.has('root')) {
      await auth('UserAdd', { name: 'root', password })
      await auth('RoleAdd', { name: 'root' })
      await auth('UserGrantRole', { user: 'root', role: 'root' })
      await auth('AuthEnable')
      await auth('Authenticate', { name: 'root', password })
    }
    for (const role of (await auth('RoleList')).roles) if (role !== 'root') await auth('RoleDelete', { role })
    await this.ask(authRequest('UserDelete', { name: 'eve' }))
    for (const [name, role, perm] of [
      ['ada', 'one', { permType: 2, key: 'a', range_end: 'c' }],
      ['bob', 'two', { permType: 1, key: '\0', range_end: '\0' }],
    ] as const) {
      await this.ask(authRequest('UserRevokeRole', { name, role: 'root' }))
      // Hashing is slow, so a user who still has the first token is kept.
      const isLoggedIn = (await this.ask({ ...authRequest('UserGet', { name }), user: name })).code === 0
      if (!isLoggedIn || this.tokens.get(name) !== this.firstTokens.get(name)) {
        await this.ask(authRequest('UserDelete', { name }))
        await auth('UserAdd', { name, password })
        this.firstTokens.set(name, (await auth('Authenticate', { name, password })).token)
      }
      await auth('RoleAdd', { name: role })
      await auth('RoleGrantPermission', { name: role, perm })
      await auth('UserGrantRole', { user: name, role })
    }
  }

  close(): void {
    this.caller.close()
  }
}
