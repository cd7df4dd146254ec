/**
 * A load process for the TLS tests. It runs many NitroState or npm `etcd3` clients, which connect on command, write
 * continuously, and report every failed request.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { isNitroError, messageOf } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Identity } from '../../../src/client/index.ts'
import { identityBy } from './identity.ts'

/** The process's argument, as JSON. */
export interface ClientGroupOptions {
  readonly kind: 'ours' | 'etcd3'
  readonly clients: number
  readonly endpoints: readonly string[]
  /** The prefix of the keys that the clients write. */
  readonly prefix: string
  /** Between two writes of one client. */
  readonly pauseMs: number
}

/** A command to the process. */
export type GroupCommand =
  /** Connect, by an invite or in plain text; clients that write go on with the new connection. */
  | { readonly kind: 'connect'; readonly invite?: string; readonly identities: 'one' | 'each' }
  | { readonly kind: 'write' }
  /** Make one request with each client, and report when all are answered. */
  | { readonly kind: 'ask' }
  | { readonly kind: 'stop' }

/** A message from the process: a failure, or the completion of a command. */
export type GroupEvent =
  | { readonly kind: 'wrong'; readonly what: string }
  | {
      readonly kind: GroupCommand['kind']
      readonly requests: number
      readonly worstMs: number
      /** The CPU time that this process has used meanwhile. */
      readonly processorMs: number
    }

/** One connection, of either kind. */
interface Writer {
  put(key: string, value: string): Promise<unknown>
  close(): Promise<void> | void
}

const options = JSON.parse(process.argv[2] ?? '{}') as ClientGroupOptions
const { clients, endpoints, prefix, pauseMs } = options
const atOnce = 20
const connectTimeoutMs = 30_000
const writers: Writer[] = []
let isStopping = false
let lanes: Promise<void>[] = []
let requests = 0
let worstMs = 0

function emit(told: GroupEvent): void {
  process.send?.(told)
}

async function openWriter(identity: Identity | undefined): Promise<Writer> {
  if (options.kind === 'ours') {
    const { store, close } = await ours(identity)
    return { put: (key, value) => store.put(key, value), close }
  }
  if (identity === undefined) throw new Error('clients of etcd are for encrypted clusters here')
  const { certificates, key } = identity.credentials
  const client = new Etcd3({
    hosts: endpoints.map((address) => `https://${address.replace('127.0.0.1', 'localhost')}`),
    credentials: {
      rootCertificate: Buffer.from(identity.authorityPem),
      certChain: Buffer.from(certificates),
      privateKey: Buffer.from(key),
    },
    // Otherwise they would share one connection.
    grpcOptions: { 'grpc.use_local_subchannel_pool': 1 },
  })
  return { put: async (name, value) => client.put(name).value(value), close: () => client.close() }
}

async function ours(identity: Identity | undefined) {
  const client = await connect({ endpoints, connectTimeoutMs, ...(identity === undefined ? {} : { identity }) })
  return { store: client.store, close: () => client.close() }
}

async function connectAll({ invite, identities }: Extract<GroupCommand, { kind: 'connect' }>): Promise<void> {
  const shared = invite === undefined || identities === 'each' ? undefined : await identityBy(invite)
  let next = 0
  const lane = async (): Promise<void> => {
    for (let at = next++; at < clients; at = next++) {
      const identity = invite === undefined ? undefined : (shared ?? (await identityBy(invite)))
      const writer = await openWriter(identity)
      // Clients of etcd connect with their first request.
      await writer.put(`${prefix}${at}`, 'connected')
      const before = writers[at]
      writers[at] = writer
      // Delay the close, so that requests in flight get their responses.
      if (before !== undefined) setTimeout(() => void before.close(), connectTimeoutMs / 3).unref()
    }
  }
  await Promise.all(Array.from({ length: atOnce }, lane))
}

async function write(at: number): Promise<void> {
  await delay(Math.random() * pauseMs)
  for (let number = 1; !isStopping; number++) {
    const startedMs = performance.now()
    try {
      await writers[at]?.put(`${prefix}${at}`, String(number))
      requests++
      worstMs = Math.max(worstMs, performance.now() - startedMs)
    } catch (error) {
      const told = isNitroError(error) ? `${error.code} (executed: ${error.executed}) ${error.message}` : String(error)
      emit({ kind: 'wrong', what: `client ${at}, after ${(performance.now() - startedMs).toFixed(0)} ms: ${told}` })
    }
    await delay(pauseMs)
  }
}

/** Retries a request until it succeeds, since etcd clients get errors while there is no leader. */
async function requestUntilServed(at: number): Promise<void> {
  const startedMs = performance.now()
  while (!isStopping) {
    try {
      await writers[at]?.put(`${prefix}${at}`, 'served')
      requests++
      worstMs = Math.max(worstMs, performance.now() - startedMs)
      return
    } catch {
      await delay(100)
    }
  }
}

async function handleCommand(order: GroupCommand): Promise<void> {
  const all = Array.from({ length: clients }, (_, at) => at)
  const before = process.cpuUsage()
  if (order.kind === 'connect') await connectAll(order)
  else if (order.kind === 'write') lanes = all.map(write)
  else if (order.kind === 'ask') {
    worstMs = 0
    await Promise.all(all.map(requestUntilServed))
  } else {
    isStopping = true
    await Promise.all(lanes)
  }
  const { user, system } = process.cpuUsage(before)
  emit({ kind: order.kind, requests, worstMs, processorMs: (user + system) / 1000 })
}

process.on('message', (order: GroupCommand) => {
  handleCommand(order).catch((error: unknown) => {
    emit({ kind: 'wrong', what: `${order.kind}: ${messageOf(error)}` })
    process.exit(1)
  })
})
// Exit with the parent script.
process.once('disconnect', () => process.exit(0))
