/**
 * The messages between Socket.IO's servers, and their channels. Replicas of different releases share them, so they must stay.
 *
 * - `all` and the name of a namespace: what needs no answer, for the servers that have this namespace.
 * - `servers`: who is there, and the requests that each server answers.
 * - `to/` and the id of a server: what is meant for it alone.
 */

export const serversChannel = 'servers'
export const namespaceChannel = (name: string): string => `all${name}`
export const channelTo = (server: string): string => `to/${server}`

/** The numbers below 100 are those of `socket.io-adapter`. */
export const messageTypes = {
  initialHeartbeat: 1,
  heartbeat: 2,
  broadcast: 3,
  join: 4,
  leave: 5,
  disconnect: 6,
  fetch: 7,
  fetched: 8,
  serverSideEmit: 9,
  serverSideAnswer: 10,
  clientCount: 11,
  clientAck: 12,
  close: 13,
  /** The sender has started or has had a gap, and asks who is there. */
  hello: 100,
  welcome: 101,
  /** The sender has not counted the receiver for a while. */
  missed: 102,
  /** Takes the place of a message that its sender could not encode. */
  lost: 103,
} as const

/** The sockets that a call is meant for. */
export interface Audience<Rooms = ReadonlySet<unknown>> {
  readonly rooms: Rooms
  readonly except?: Rooms | undefined
  readonly flags?: { readonly local?: boolean | undefined; readonly timeout?: number | undefined } | undefined
}

export interface SocketDetails {
  readonly id: string
  readonly handshake: object
  readonly rooms: readonly unknown[]
  readonly data: unknown
}

export interface MessageData {
  readonly requestId?: string
  readonly opts?: Audience<readonly unknown[]>
  readonly packet?: unknown
  readonly rooms?: unknown
  readonly close?: boolean
  readonly sockets?: readonly SocketDetails[]
  readonly clientCount?: number
  /** In the answer to `serverSideEmit`: the server lacks the namespace. */
  readonly isAbsent?: boolean
}

export interface Message {
  readonly type: number
  readonly nsp?: string
  readonly data?: MessageData
  /** Only in messages from and for older servers, which wait for each sender whose `uid` they have seen. */
  readonly uid?: string
  /** Only older servers are meant. */
  readonly isForOlder?: boolean
  /** `new` in the `hello` of a server that cannot have been missed yet, and `guest` from a process that answers no requests. */
  readonly role?: 'new' | 'guest' | undefined
  /** In `welcome`: all other servers, if the sender knows them. */
  readonly servers?: readonly string[] | undefined
  /** In `welcome`: the workers that the sender watches. */
  readonly workers?: readonly string[] | undefined
}
