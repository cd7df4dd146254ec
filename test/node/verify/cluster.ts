/** A BFT cluster under virtual time, and verifying clients whose links to the members can be tampered with. */
import { NitroError, concatBytes } from '../../../base/index.ts'
import { decodeFrameCommand, isFrameCommand } from '../../../execution/codec.ts'
import type { Link, LinkHandlers, Transport } from '../../../net/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions, VerifyOptions } from '../../../src/client/index.ts'
import type { Signer } from '../../../src/client/login/signer.ts'
import { verification } from '../../../src/client/verify/node.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { CommandBatchWriter, forEachCommand, frameKinds } from '../../../src/wire/index.ts'
import { keyFor } from '../../support/signers.ts'
import { operator } from '../signed-members.ts'
import { World } from '../world.ts'

export const names = ['a', 'b', 'c', 'd']
export const addresses = names.map((name) => `${name}:1`)

/** A signed frame on its way to a member. */
export interface SentFrame {
  readonly address: string
  readonly command: Uint8Array
  readonly commands: readonly Uint8Array[]
  /** Answers in the member's name. */
  answer(result: Uint8Array): void
  hangUp(): void
}

/** How a member misbehaves towards clients. */
export interface Fault {
  /** Returns whether the member gets the frame. */
  frame?(frame: SentFrame): boolean
  /** Returns the result that the client gets, if any. */
  result?(result: Uint8Array): Uint8Array | undefined
  /** The same for every other message of the member, the hello included. */
  message?(kind: number, payload: Uint8Array): Uint8Array | undefined
  /** Changes the client's hello. */
  hello?(bytes: Uint8Array): Uint8Array
}

export class VerifiedCluster {
  readonly world: World
  nodes: Node[] = []
  signer!: Signer
  /** By address. */
  readonly faults = new Map<string, Fault>()
  readonly sent: SentFrame[] = []
  readonly dialed = new Set<string>()
  private readonly links: { readonly address: string; readonly link: Link }[] = []
  private unreachable: readonly string[] = []

  constructor(world = new World()) {
    this.world = world
  }

  async form(options: NodeOptions = {}): Promise<void> {
    this.world.usual = { consensus: 'bft', operator, ...options }
    this.nodes = await this.world.form(...names)
    this.signer = await keyFor(this.node, 'ada')
  }

  /** An honest member. */
  get node(): Node {
    return this.nodes[1] as Node
  }

  get ports() {
    return { ...this.world.clientPorts, transport: this.tampered(), verification }
  }

  /** Connects a client that starts at `d`, because that is its only endpoint. */
  connect(verify: VerifyOptions = {}, options: Partial<ConnectOptions> = {}): Promise<Client> {
    return connect({ endpoints: ['d:1'], verify: { signer: this.signer, ...verify }, ports: this.ports, ...options })
  }

  /** Makes all members honest again, and forgets what was sent. */
  reset(): void {
    this.faults.clear()
    this.sent.length = 0
    this.dialed.clear()
    this.unreachable = []
  }

  /** Ends the clients' links to these addresses. From now on, exactly these can't be dialed. */
  cutOff(cut: readonly string[]): void {
    this.unreachable = cut
    for (const { address, link } of this.links) if (cut.includes(address)) link.close()
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()))
    this.world.stop()
  }

  private tampered(transport: Transport = this.world.network.transport('client')): Transport {
    return {
      encrypted: (encryption) => this.tampered(transport.encrypted?.(encryption)),
      listen: (address, accept) => transport.listen(address, accept),
      dial: async (address, options) => {
        this.dialed.add(address)
        if (this.unreachable.includes(address)) throw new NitroError('Unavailable', `${address} is cut off`)
        const link = await transport.dial(address, options)
        this.links.push({ address, link })
        return this.wrap(address, link)
      },
    }
  }

  private wrap(address: string, link: Link): Link {
    let handlers: LinkHandlers
    const fault = (): Fault => this.faults.get(address) ?? {}
    const deliver = (header: Uint8Array, payload: Uint8Array | undefined): void => {
      if (payload !== undefined) handlers.frame(concatBytes([header, payload]))
    }
    const receive = (bytes: Uint8Array): void => {
      const [header, payload] = [bytes.subarray(0, 2), bytes.subarray(2)]
      const { result = (same) => same, message = (_, same) => same } = fault()
      const kind = header[1] as number
      deliver(header, kind === frameKinds.results ? mapBatch(payload, (_, one) => result(one)) : message(kind, payload))
    }
    const send = (parts: readonly Uint8Array[]): boolean => {
      const bytes = concatBytes([...parts])
      if (bytes[1] !== frameKinds.commands) return link.send(bytes)
      const passed = mapBatch(bytes.subarray(2), (tag, command) => {
        if (!isFrameCommand(command)) return command
        const answer = (result: Uint8Array): void => {
          const batch = new CommandBatchWriter()
          batch.add(tag, result)
          this.world.time.after(1, () => deliver(Uint8Array.of(bytes[0] as number, frameKinds.results), batch.take()))
        }
        const hangUp = (): void => void this.world.time.after(1, () => link.close())
        const frame = { address, command, commands: decodeFrameCommand(command).commands, answer, hangUp }
        this.sent.push(frame)
        return fault().frame?.(frame) === false ? undefined : command
      })
      return passed === undefined || link.sendParts([bytes.subarray(0, 2), passed])
    }
    const start: Link['start'] = (given) => {
      handlers = given
      link.start({ frame: receive, drain: () => given.drain?.(), close: (error) => given.close(error) })
    }
    const own: Partial<Link> = {
      start,
      send: (bytes) => link.send(fault().hello?.(bytes) ?? bytes),
      sendParts: send,
      sendCopy: send,
    }
    return new Proxy(link, {
      get(of, name) {
        const value: unknown = Reflect.get(own, name) ?? Reflect.get(of, name)
        return typeof value === 'function' ? value.bind(of) : value
      },
    })
  }
}

/** Changes or drops the items of a batch. Undefined if none is left. */
function mapBatch(
  payload: Uint8Array,
  change: (tag: number, item: Uint8Array) => Uint8Array | undefined,
): Uint8Array | undefined {
  const batch = new CommandBatchWriter()
  forEachCommand(payload, (tag, bytes, start, end) => {
    const item = change(tag, new Uint8Array(bytes.subarray(start, end)))
    if (item !== undefined) batch.add(tag, item)
  })
  return batch.count === 0 ? undefined : batch.take()
}

/** Resolves with the error of a request that must fail. */
export function failure(request: Promise<unknown>): Promise<unknown> {
  return request.then(
    () => new Error('the request has succeeded'),
    (error: unknown) => error,
  )
}
