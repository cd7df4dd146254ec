/**
 * The protocol of Hocuspocus: a connection carries any number of documents, each with its own token, and the gateway
 * acknowledges what is saved.
 */
import { NitroError } from '../../../../base/index.ts'
import { Acknowledgements } from './acknowledgements.ts'
import { closeCodes, closingOf } from './closing.ts'
import type { Connection, Protocol } from './connection.ts'
import type { GatewayContext } from './context.ts'
import { Editor } from './editor.ts'
import type { Link, Received } from './editor.ts'
import { decodeKeyedMessage, documentNameIn, encodeKey, encodeNotice, savedMessage } from './hocuspocus-messages.ts'
import type { Logins } from './login.ts'
import { encodeCursors } from './messages.ts'
import type { Room } from './room.ts'

/** No document has the empty name, so every provider ignores this. */
const messageForNobody = Uint8Array.of(...encodeKey(''), ...encodeCursors([]))

export class Hocuspocus implements Protocol {
  readonly keepAlive: Uint8Array = messageForNobody
  private readonly context: GatewayContext
  private readonly logins: Logins
  private readonly connection: Connection
  /** By key. */
  private readonly providers = new Map<string, Provider>()
  private lastNumber = 0
  /** Whether any provider has answered. The messages that the socket has queued while it was offline come before that. */
  private hasAnswer = false

  constructor(context: GatewayContext, logins: Logins, connection: Connection) {
    this.context = context
    this.logins = logins
    this.connection = connection
  }

  /** Messages for a document that is not open are dropped. A provider sends all that is missing when it is asked. */
  receive(frame: Uint8Array): void {
    const { key, message } = decodeKeyedMessage(frame)
    if (message.type === 'answer') this.hasAnswer = true
    switch (message.type) {
      case 'token':
        return this.open(key, message.token === '' ? undefined : message.token)
      case 'close':
        return this.close(key)
      case 'stateless':
        return undefined
      default:
        return this.providers.get(key)?.receive({ message, number: ++this.lastNumber, sizeBytes: frame.length })
    }
  }

  /**
   * A socket sends its queue after the tokens of its current providers. So an early close may come from an earlier
   * provider of the same document, as in React's strict mode. The document then stays open, because a current provider
   * would not open it again.
   */
  private close(key: string): void {
    const provider = this.providers.get(key)
    if (this.hasAnswer) provider?.close()
    else provider?.noteEarlyClose()
  }

  /** A token for a document that is open already moves the provider to the room of that token. */
  private open(key: string, token: string | undefined): void {
    const { context, connection, providers } = this
    const name = documentNameIn(key)
    const previous = providers.get(key)
    const provider = new Provider(connection, key, providers, previous?.mayBeClosed === true ? undefined : previous)
    const { documentsPerConnectionMax } = context.limits
    connection.charge()
    if (name === '') provider.end(new NitroError('InvalidArgument', 'the provider names no document: give it a name'))
    else if (providers.size > documentsPerConnectionMax) {
      provider.end(new NitroError('InvalidArgument', `a connection has at most ${documentsPerConnectionMax} documents`))
    } else provider.enter(context, this.logins.loginOf(token).roomOf(name))
    previous?.close()
  }

  deny(error: NitroError): void {
    for (const provider of this.providers.values()) provider.deny(error)
  }

  tick(): void {
    for (const provider of this.providers.values()) provider.tick()
  }
}

/** One document of a connection under one token. Once it is closed or replaced, it sends nothing more. */
class Provider implements Link {
  /** Whether a close has come early, and no answer since. The next token is then that of a new provider. */
  mayBeClosed = false
  private readonly connection: Connection
  private readonly key: string
  private readonly prefix: Uint8Array
  private readonly providers: Map<string, Provider>
  private readonly acknowledgements: Acknowledgements
  /** The last request for the document. After a new token it is answered again, because the provider does not repeat it. */
  private request: Received | undefined
  private editor: Editor | undefined

  constructor(connection: Connection, key: string, providers: Map<string, Provider>, previous: Provider | undefined) {
    this.connection = connection
    this.key = key
    this.prefix = encodeKey(key)
    this.providers = providers
    this.acknowledgements = previous?.acknowledgements ?? new Acknowledgements()
    this.request = previous?.request
    providers.set(key, this)
  }

  private get isCurrent(): boolean {
    return this.providers.get(this.key) === this
  }

  enter(context: GatewayContext, room: Room): void {
    this.editor = new Editor(context, this.connection, this, room)
    if (this.request !== undefined) this.editor.receive(this.request)
  }

  receive(received: Received): void {
    if (received.message.type === 'ask') this.request = received
    if (received.message.type === 'answer') this.mayBeClosed = false
    this.acknowledgements.received(received.message, received.number)
    this.editor?.receive(received)
  }

  async open(room: Room): Promise<void> {
    this.send(encodeNotice('authenticated', (await room.mayWrite()) ? 'read-write' : 'readonly'))
  }

  send(message: Uint8Array): void {
    if (this.isCurrent) this.connection.send(message, this.prefix)
  }

  /** The protocol's own refusal of an update has no reason, and the provider does not report it. */
  deny({ code, message }: NitroError): void {
    this.send(encodeNotice('stateless', JSON.stringify({ error: { code, message } })))
  }

  saved(number: number): void {
    if (this.isCurrent) this.acknowledge(this.acknowledgements.saved(number))
  }

  tick(): void {
    this.acknowledge(this.acknowledgements.tick())
  }

  private acknowledge(count: number): void {
    for (let i = 0; i < count; i++) this.send(savedMessage)
  }

  /**
   * A provider opens its document again, and fetches a new token, only on a new connection. So the connection is closed
   * if that can help. Other refusals leave its other documents alone.
   */
  end(error: unknown): void {
    if (!this.isCurrent) return
    const closing = closingOf(error, 'the option token')
    const hasLoginEnded = closing.code === closeCodes.loginNeeded && this.editor?.hasBegun === true
    if (closing.code < closeCodes.firstPermanent || hasLoginEnded) this.connection.close(closing)
    else {
      this.send(encodeNotice('refused', closing.reason))
      this.send(encodeNotice('close', closing.reason))
    }
    this.providers.delete(this.key)
  }

  noteEarlyClose(): void {
    this.mayBeClosed = true
    this.acknowledgements.doubtUpdates()
  }

  close(): void {
    if (this.isCurrent) this.providers.delete(this.key)
    this.editor?.finish()
  }
}
