/**
 * The relay of channels on a member. It serves this process, its other threads and its clients, and exchanges their messages
 * with the other members. Like the relay of documents it needs no leader, only the permissions that this member has applied.
 */
import { NitroError, hex, portableSha256, utf8 } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Caller } from '../../../execution/index.ts'
import { decode, encode } from '../../../net/gossip/codec.ts'
import type { RelayHandle } from '../../../net/gossip/codec.ts'
import { NameTable, channelLimits, decodeRequests, fromRelay, toRelay, weightOf } from '../../channels/index.ts'
import type { ChannelConnection, ChannelHandle, ChannelRequest, FromRelay } from '../../channels/index.ts'
import type { Replica } from '../../replica/index.ts'
import { endOfTask, pause } from '../../waiting/index.ts'
import { callersRights, connectionRights, ownersRights } from '../auth/channel-rights.ts'
import type { ChannelRights, CurrentGate } from '../auth/channel-rights.ts'
import type { ConnectionLogin } from '../auth/login.ts'
import { Outlet } from './outlet.ts'
import { Pack } from './pack.ts'
import { ChannelPeers } from './peers.ts'

/** It holds once for the owner of the process, and once for all other callers together. */
const subscriptionsMax = 500_000
/** The rate quota of one publisher, which it may spend `burstMs` in advance. */
const quotaBytesPerMs = 32 << 10
const burstMs = 500
const reviewMs = 500
const lastGateMs = 5_000
const flushMs = 1_000

interface Client {
  readonly rights: ChannelRights
  readonly outlet: Outlet
  readonly names: Set<string>
  /** The version of the rights with which all of `names` were last checked. */
  checked: string
  takesPacks: boolean
  secret: string
  sender: string
  busyUntilMs: number
  delayedAnswer: Timer | undefined
}

export class ChannelRelay {
  private readonly replica: Replica
  private readonly peers: ChannelPeers
  private readonly channels = new NameTable<Client>()
  /** The clients that have a subscription. */
  private readonly subscribers = new Set<Client>()
  private readonly queued = { bytes: 0 }
  private readonly used = { own: 0, others: 0 }
  /** Bridges the moment without a machine in which a snapshot is installed. It is not kept for long, since it holds the whole state. */
  private lastGate: ReturnType<CurrentGate>
  private lastGateAgeMs = 0
  private timer: Timer | undefined

  constructor(replica: Replica) {
    this.replica = replica
    this.peers = new ChannelPeers(replica, { message: (frame) => this.fromPeer(frame), gap: () => this.gap() })
  }

  /** Adds a caller of this process: a principal, or else the owner. */
  addCaller(caller: (() => Caller) | undefined, send: Outlet['send']): Required<ChannelHandle> {
    return this.add(caller === undefined ? ownersRights : callersRights(this.gate, caller), send, true)
  }

  /** As {@link addCaller}, on this thread. */
  localConnection(caller?: () => Caller): ChannelConnection {
    const { scheduler } = this.replica.ports
    return {
      open: (listener) => {
        let frames: Uint8Array[] = []
        const flush = (): void => {
          const due = frames
          frames = []
          for (const frame of due) listener.frame(frame)
        }
        let isAsking = false
        const handle = this.addCaller(caller, (frame) => {
          if (frames.push(frame) > 1) return
          // An answer waits for the end of the turn, so that a publisher sends one batch in each.
          if (isAsking) scheduler.endOfTurn(flush)
          else endOfTask(scheduler, flush)
        })
        const sendBatch: ChannelHandle['sendBatch'] = (secret, requests) => {
          isAsking = true
          handle.sendBatch(secret, requests)
          isAsking = false
        }
        return { ...handle, sendBatch }
      },
    }
  }

  /** `invalid` says why the connection may make no requests. The handle throws `MalformedFrame`. */
  addClient(login: ConnectionLogin, invalid: () => NitroError | undefined, send: Outlet['send']): RelayHandle {
    return this.add(connectionRights(this.gate, login, invalid), send, false)
  }

  /** Waits briefly until the linked members have been sent what was published. */
  async flush(): Promise<void> {
    for (let waitedMs = 0; waitedMs < flushMs && this.peers.isHolding(true); waitedMs += 10) {
      await pause(this.replica.ports.scheduler, 10)
    }
  }

  close(): void {
    this.timer?.cancel()
  }

  private readonly gate: CurrentGate = () => {
    const { group } = this.replica
    const gate = group?.applier.joiningRefusal === undefined ? group?.machine?.gate : undefined
    if (gate === undefined) return this.lastGate
    this.lastGateAgeMs = 0
    return (this.lastGate = gate)
  }

  private add(rights: ChannelRights, send: Outlet['send'], takesPacks: boolean): Required<ChannelHandle> {
    const client: Client = {
      rights,
      outlet: new Outlet(send, this.queued),
      names: new Set(),
      checked: '',
      takesPacks,
      secret: '',
      sender: '',
      busyUntilMs: -Infinity,
      delayedAnswer: undefined,
    }
    return {
      send: (frame) => {
        const message = decode(toRelay, frame)
        if (message?.type === 'read') client.outlet.read(message.bytes)
        else if (message?.type === 'missed') this.countGap()
        else if (message?.type === 'sendPacks') client.takesPacks = true
        else if (message === undefined || client.delayedAnswer !== undefined) throw malformed()
        else this.handle(client, message.secret, message.requests)
      },
      sendBatch: (secret, requests) => this.handle(client, secret, requests),
      close: () => {
        client.delayedAnswer?.cancel()
        client.outlet.clear()
        for (const name of client.names) this.unsubscribe(client, name)
      },
    }
  }

  private handle(client: Client, secret: string, encoded: readonly Uint8Array[]): void {
    // A longer batch could exceed the frame limit of the links between members, and so close them.
    if (weightOfAll(encoded.slice(0, -1)) >= channelLimits.batchBytes) throw malformed()
    const requests = decodeRequests(encoded)
    if (requests === undefined) throw malformed()
    this.reviewLater()
    const error = this.replica.ended ? this.replica.noGroupError() : client.rights.refusal()
    if (error !== undefined) return this.answer(client, encoded, { type: 'refused', error })
    if (secret !== client.secret) Object.assign(client, { secret, sender: senderOf(secret) })
    const refusals: { at: number; error: NitroError }[] = []
    const messages: ChannelRequest[] = []
    for (const [at, request] of requests.entries()) {
      const { type, name } = request
      let denial =
        type === 'unsubscribe' ? undefined : client.rights.denial(type === 'publish' ? 'write' : 'read', name)
      if (type === 'unsubscribe') this.unsubscribe(client, name)
      else if (type === 'subscribe') denial ??= this.subscribe(client, name)
      else if (denial === undefined) messages.push(request)
      if (denial !== undefined) refusals.push({ at, error: denial })
    }
    if (messages.length > 0) {
      const pack = new Pack(client.sender, messages)
      this.replica.ports.metrics.add('nitrostate_channel_published_total', messages.length)
      this.peers.spread(pack)
      this.deliver(pack)
    }
    this.answer(client, encoded, { type: 'handled', refusals })
  }

  /** A client over its quota gets the answer later, and so sends its next batch later. */
  private answer(client: Client, requests: readonly Uint8Array[], answer: FromRelay): void {
    const { clock, scheduler } = this.replica.ports
    const nowMs = clock.monotonicMs()
    client.busyUntilMs = Math.max(client.busyUntilMs, nowMs) + weightOfAll(requests) / quotaBytesPerMs
    const delayMs = client.busyUntilMs - nowMs - burstMs
    const send = (): void => {
      client.delayedAnswer = undefined
      client.outlet.answer(encode(fromRelay, answer))
    }
    if (delayMs > 0) client.delayedAnswer = scheduler.after(delayMs, send)
    else send()
  }

  private subscribe(client: Client, name: string): NitroError | undefined {
    if (client.names.has(name)) return undefined
    if (this.used[shareOf(client)] + costOf(name) > subscriptionsMax)
      return new NitroError('LimitExceeded', `this node has its ${subscriptionsMax} subscriptions`)
    // Members that came or went before the first subscription cause no gap for it.
    if (this.subscribers.size === 0) this.peers.review()
    this.subscribers.add(client)
    this.channels.add(name, client)
    client.names.add(name)
    this.count(client, costOf(name))
    return undefined
  }

  private unsubscribe(client: Client, name: string): void {
    if (!client.names.delete(name)) return
    if (client.names.size === 0) this.subscribers.delete(client)
    this.channels.delete(name, client)
    this.count(client, -costOf(name))
  }

  private count(client: Client, change: number): void {
    this.used[shareOf(client)] += change
    this.replica.ports.metrics.set('nitrostate_channel_subscriptions', this.used.own + this.used.others)
  }

  private fromPeer(frame: Uint8Array): void {
    if (this.subscribers.size === 0) return
    const pack = Pack.decode(frame)
    if (pack === undefined) this.gap()
    else this.deliver(pack)
  }

  private deliver(pack: Pack): void {
    const positions = new Map<Client, number[]>()
    let count = 0
    for (const [at, { name }] of pack.messages.entries()) {
      for (const client of this.channels.of(name)) {
        if (!this.keeps(client, name)) continue
        const known = positions.get(client)
        if (known === undefined) positions.set(client, [at])
        else known.push(at)
        count++
      }
    }
    for (const [{ outlet, takesPacks }, own] of positions) {
      for (const frame of pack.framesOf(own, takesPacks)) if (!outlet.push(frame)) this.countGap()
    }
    if (count > 0) this.replica.ports.metrics.add('nitrostate_channel_delivered_total', count)
  }

  /** Drops the subscription unless the client may still read the channel. */
  private keeps(client: Client, name: string): boolean {
    if (client.rights.denial('read', name) === undefined) return true
    this.unsubscribe(client, name)
    client.outlet.send(encode(fromRelay, { type: 'dropped', name }))
    return false
  }

  private gap(): void {
    if (this.subscribers.size > 0) this.countGap()
    for (const { outlet } of this.subscribers) outlet.gap()
  }

  private countGap(): void {
    this.replica.ports.metrics.add('nitrostate_channel_gaps_total')
  }

  private reviewLater(): void {
    if (this.timer !== undefined || this.replica.ended) return
    this.timer = this.replica.ports.scheduler.after(reviewMs, () => {
      this.timer = undefined
      if (this.replica.ended) return
      this.peers.review()
      for (const client of this.subscribers) {
        const version = client.rights.version()
        if (version !== client.checked) for (const name of client.names) this.keeps(client, name)
        client.checked = version
      }
      this.lastGateAgeMs += reviewMs
      if (this.subscribers.size === 0 || this.lastGateAgeMs > lastGateMs) this.lastGate = undefined
      if (this.subscribers.size > 0 || this.peers.isHolding()) this.reviewLater()
    })
  }
}

function shareOf({ rights }: Client): 'own' | 'others' {
  return rights.isOwn ? 'own' : 'others'
}

/** A long name counts as several subscriptions, so that the limit bounds memory. */
function costOf(name: string): number {
  return Math.max(1, Math.ceil(name.length / 256))
}

function weightOfAll(requests: readonly Uint8Array[]): number {
  return requests.reduce((sum, request) => sum + weightOf(request), 0)
}

function senderOf(secret: string): string {
  return hex(portableSha256(utf8(secret)).subarray(0, 10))
}

function malformed(): NitroError {
  return new NitroError('MalformedFrame', 'a frame for channels is malformed, or has come before its turn')
}
