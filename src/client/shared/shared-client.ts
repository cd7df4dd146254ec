/**
 * A client that acts for many users at once, as a gateway does. They share one connection and one session, and the node
 * authorizes each request against its own login. Nothing runs with the permissions of the client's own identity.
 */
import { NitroError } from '../../../base/index.ts'
import type { OpenPresence } from '../../api/index.ts'
import { LazyDocuments } from '../../store/index.ts'
import type { Connection } from '../connection.ts'
import { Connector } from '../connector.ts'
import { ClientRelayConnection } from '../relay-connection.ts'
import { nodePlatform } from '../node-client.ts'
import { checkOptions } from '../options.ts'
import type { ConnectOptions } from '../options.ts'
import { SharedChannel } from './channel.ts'
import { SharedLogin } from './login.ts'
import type { Proof } from './login.ts'

export type { SharedLogin } from './login.ts'

export interface SharedOptions extends Pick<ConnectOptions, 'identity' | 'name' | 'timeoutMs' | 'logger' | 'ports'> {
  /** Called for each round of dialing. */
  readonly endpoints: () => readonly string[]
  /** The maximum number of logins. Further ones fail with `Overloaded`. Default 2,000. */
  readonly loginsMax?: number
}

export class SharedClient {
  private readonly connector: Connector
  private readonly channel: SharedChannel
  private readonly documents: LazyDocuments
  private readonly relay = new ClientRelayConnection()
  private readonly logins = new Map<number, SharedLogin>()
  private lastNumber = 0

  /** Begins to dial; requests wait for that until their deadline. Throws `InvalidArgument`. */
  constructor({ endpoints, loginsMax = 2_000, ...options }: SharedOptions) {
    const settings = {
      ...checkOptions({ ...options, endpoints: endpoints() }, nodePlatform),
      get endpoints() {
        return endpoints()
      },
    }
    this.connector = new Connector(settings, { up: (one) => void this.up(one), roundFailed: () => undefined })
    const ports = { ...settings.ports, defaultTimeoutMs: settings.timeoutMs }
    this.channel = new SharedChannel(this.connector, { ...ports, loginsMax })
    this.documents = new LazyDocuments(noEngine, { ...ports, lines: [this.relay] }, nodePlatform.loadDocuments)
    void this.connector.dial()
  }

  /** `ended` is called once: when the login is refused, cannot be validated in time, or is closed. */
  logIn(proof: Proof, ended: (error: NitroError) => void): SharedLogin {
    const number = ++this.lastNumber
    const login = new SharedLogin(this.channel, number, proof, (error) => {
      this.logins.delete(number)
      ended(error)
    })
    this.logins.set(number, login)
    void login.validate().catch(() => undefined)
    return login
  }

  /**
   * Opens a document's presence. It keeps its seat while any of the users may read the key. The caller must decide
   * which users may see it.
   */
  presence(key: string): Promise<OpenPresence> {
    return this.documents.presence(key)
  }

  /** Closes expired logins, which nodes do not do on their own. Closes all logins if no node answers. Never rejects. */
  async review(): Promise<void> {
    const logins = [...this.logins.values()]
    if (logins.length === 0) return
    try {
      const lapsed = (await this.channel.calls.read('auth.lapsed', {})) as readonly number[]
      await Promise.allSettled(lapsed.map(async (number) => this.logins.get(number)?.validate()))
    } catch (error) {
      for (const login of logins) login.close(error)
    }
  }

  private async up(connection: Connection): Promise<void> {
    // After the first call of this kind, the node no longer grants the connection its own identity's permissions.
    this.channel.notify('auth.lapsed', {})
    this.channel.calls.retryNow()
    const known = [...this.logins.values()].filter((login) => login.acceptedOn !== undefined)
    await Promise.allSettled(known.map((login) => login.validate()))
    if (this.connector.current !== connection) return
    this.channel.retryNow()
    this.relay.use(connection)
  }

  async close(): Promise<void> {
    await this.documents.close()
    this.channel.close()
    for (const login of this.logins.values()) login.close()
    await this.connector.close()
  }
}

function needsLogin(): never {
  throw new NitroError('UserEmpty', 'a shared client makes requests only for its logins')
}

/** Presence never uses the log. */
const noEngine = { command: needsLogin, query: needsLogin, watch: needsLogin }
