/** Uses a credential at each way into a cluster. */
import { once } from 'node:events'
import * as http from 'node:http'
import * as https from 'node:https'
import { expect } from 'vitest'
import { WebSocket } from 'ws'
import { utf8 } from '../../base/index.ts'
import { Caller } from '../gateway/etcd/caller.ts'
import { Page } from '../gateway/yjs/world.ts'
import type { Credential, Kind } from './credentials.ts'
import type { AccessWorld } from './world.ts'

/** Resolves with whether it worked. It skips no time if it should work, because a slow disk would then cause a timeout. */
export type Probe = (shouldWork: boolean) => Promise<boolean>

export interface Connection {
  readonly request: Probe
  /** Opens all that can stay open, and returns a probe for each. */
  open(): Promise<Record<string, Probe>>
}

export interface Way {
  /** The kinds of credentials that it does not take, each with the reason. */
  readonly without: Partial<Record<Kind, string>>
  /** Whether it goes through a process that has a certificate of its own. */
  readonly isService: boolean
  /** Whether expiry also ends what is open, as the manual says of editors. */
  readonly endsAtExpiry?: boolean
  connect(world: AccessWorld, credential: Credential): Promise<Connection>
}

const refusal =
  /AuthFailed|InvalidAuthToken|AuthOldRevision|PermissionDenied|Certificate(Invalid|Revoked)|certificate|authority|revoked|identity|no longer belongs/

/** Any other error than a refusal fails the test. */
export function refused(error): false {
  expect(`${error.code}: ${error.message}`).toMatch(refusal)
  return false
}

export function tlsOf({ identity }: Credential) {
  const { key, certificates: cert } = identity?.encryption.own() ?? {}
  return { key, cert, rejectUnauthorized: false }
}

export const headersOf = ({ token }: Credential) => (token === undefined ? {} : { authorization: `Bearer ${token}` })

async function link(world: AccessWorld, options): Promise<Connection> {
  const client = await world.connect(options)
  const key = world.newKey()
  return {
    async request(shouldWork) {
      const requests = [
        client.store.put(world.newKey(), '1'),
        client.store.get(key),
        client.auth.roleGet('default/developer'),
      ]
      // These clients lose their connection and get no other, so that their requests may wait until they time out.
      const mayWait = !shouldWork && Boolean(options.owner ?? options.identity)
      const failed = (error) =>
        mayWait && error.message.includes('no endpoint can be reached') ? false : refused(error)
      const outcomes = Promise.all(requests.map((one) => one.then(() => true, failed)))
      const results = await (mayWait ? world.time.until(outcomes) : outcomes)
      expect(new Set(results).size).toBe(1)
      return results[0]
    },
    async open() {
      const watch = client.store.watch({ key })
      await watch.opened
      const events = watch[Symbol.asyncIterator]()
      return {
        async watch() {
          await world.node.store.put(key, '1')
          return events.next().then(({ done }) => done !== true, refused)
        },
      }
    },
  }
}

async function etcd(world: AccessWorld, credential: Credential): Promise<Connection> {
  const caller = new Caller(world.node.address, undefined, tlsOf(credential))
  world.atEnd(() => caller.close())
  const { user: name, password } = credential
  return {
    async request() {
      if (caller.session.destroyed) return false
      const login =
        password && (await caller.call('etcdserverpb.Auth/Authenticate', 'AuthenticateRequest', { name, password }))
      const metadata = headersOf(login?.response ?? credential)
      const { code, text } = await caller.call(
        'etcdserverpb.KV/Put',
        'PutRequest',
        { key: utf8(world.newKey()) },
        metadata,
      )
      if (code !== 0) expect(text).toMatch(/auth|permission|certificate|revoked|user name is empty/)
      return code === 0
    },
    // Streams never show a password, only the token for it.
    open: async () => (password === undefined ? etcdStreams(world, caller, headersOf(credential)) : {}),
  }
}

async function etcdStreams(world: AccessWorld, caller: Caller, metadata): Promise<Record<string, Probe>> {
  const { store, leases } = world.node
  const [key, election] = [world.newKey(), world.newKey()]
  const nextOf = (call) => call.next().catch(() => undefined)
  const openWatch = async () => {
    const call = caller.open('etcdserverpb.Watch/Watch', 'WatchRequest', metadata)
    call.send({ create_request: { key: utf8(key) } })
    await nextOf(call)
    return call
  }
  let watch = await openWatch()
  const { id } = await leases.grant({ ttlMs: 3_600_000 })
  await store.put(`${election}/1`, '1', { lease: id })
  const renewals = caller.open('etcdserverpb.Lease/LeaseKeepAlive', 'LeaseKeepAliveRequest', metadata)
  const leaders = caller.open('v3electionpb.Election/Observe', 'LeaderRequest', metadata)
  leaders.send({ name: utf8(election) })
  leaders.end()
  await leaders.next()
  return {
    async watch() {
      // As etcd's clients do, this opens a stream again that has ended with Unavailable.
      if (watch.stream.closed && (await watch.outcome).code === 14) watch = await openWatch()
      await store.put(key, '1')
      return (await nextOf(watch))?.events.length === 1
    },
    async 'new watch on the stream'() {
      watch.send({ create_request: { key: utf8(world.newKey()) } })
      return (await nextOf(watch))?.canceled === false
    },
    async 'lease renewal'() {
      renewals.send({ ID: id })
      return (await nextOf(renewals))?.TTL > 0
    },
    async 'observed election'() {
      await store.put(`${election}/1`, '2', { lease: id })
      return (await nextOf(leaders)) !== undefined
    },
  }
}

/** Requests share one connection. `followUrl` answers with the world's lines. */
function web(world: AccessWorld, credential: Credential, method: string, url: string, followUrl: string): Connection {
  const { Agent, request } = url.startsWith('https') ? https : http
  const agent = new Agent({ keepAlive: true, ...tlsOf(credential) })
  world.atEnd(() => agent.destroy())
  const send = (to: string) =>
    new Promise<http.IncomingMessage>((resolve, reject) => {
      request(to, { agent, method, headers: headersOf(credential) }, resolve)
        .on('error', reject)
        .end()
    })
  return {
    async request() {
      const response = await send(url)
      expect([200, 401, 403], String(await response.toArray())).toContain(response.statusCode)
      return response.statusCode === 200
    },
    async open() {
      const chunks = (await send(followUrl))[Symbol.asyncIterator]()
      const arrives = async (line: string) => {
        for (let text = ''; !text.includes(line);) {
          const { done, value } = await chunks.next().catch(() => ({ done: true }))
          if (done) return false
          text += value
        }
        return true
      }
      expect(await arrives('first')).toBe(true)
      return {
        response() {
          const line = world.newKey()
          world.lines.emit('line', line)
          return arrives(line)
        },
      }
    },
  }
}

const calls = async (world: AccessWorld, credential: Credential, base: string) =>
  web(world, credential, 'POST', `${base}/news/latest`, `${base}/news/follow`)

async function website(world: AccessWorld, credential: Credential): Promise<Connection> {
  const url = `http://${world.gateway.address}/site/`
  const pages = web(world, credential, 'GET', url, `${url}follow`)
  return {
    request: pages.request,
    async open() {
      const socket = new WebSocket(url, { headers: headersOf(credential) }).on('error', () => undefined)
      world.atEnd(() => socket.terminate())
      const closed = new Promise<boolean>((resolve) => socket.once('close', () => resolve(false)))
      await once(socket, 'open')
      const webSocket = () => {
        socket.ping()
        return Promise.race([closed, once(socket, 'pong').then(() => true)])
      }
      return { ...(await pages.open()), webSocket }
    },
  }
}

async function editors(world: AccessWorld, { token }: Credential): Promise<Connection> {
  const name = world.newKey()
  const unlessClosed = (page: Page, event: Promise<unknown>) =>
    Promise.race([event.then(() => true), page.closed.then(() => false)])
  const openPage = async (shown: string | undefined) => {
    const page = new Page(world.yjs, name, shown)
    world.atEnd(() => [page.provider, page.doc].forEach((one) => one.destroy()))
    await unlessClosed(page, new Promise((resolve) => page.provider.once('sync', resolve)))
    return page
  }
  let [writer, reader] = [await openPage(token), await openPage(token)]
  const edit = async (side: 'writer' | 'reader') => {
    // As y-websocket does, this connects again unless the code is a refusal.
    if (!reader.provider.wsconnected && ![4401, 4403].includes(await reader.closed))
      [writer, reader] = [await openPage(token), await openPage(token)]
    const watched = { writer, reader }[side]
    writer.type('a')
    return unlessClosed(watched, new Promise((resolve) => reader.doc.once('update', resolve)))
  }
  return { request: () => edit('writer'), open: async () => ({ document: () => edit('reader') }) }
}

const exchanged = 'it is exchanged for a token at a node'
const noOwner = 'the owner logs in only by the client protocol at a member'
const noCertificate = 'the gateway asks for no client certificate'
const onlyTokens = { password: exchanged, device: exchanged, certificate: noCertificate, owner: noOwner }

export const ways: Record<string, Way> = {
  'the client protocol': {
    without: {},
    isService: false,
    async connect(world, credential) {
      const { trust } = await world.node.trust.status()
      return link(world, credential.identity || credential.owner ? credential : { ...credential, trust })
    },
  },
  "etcd's API": { without: { device: exchanged, owner: noOwner }, isService: false, connect: etcd },
  "an app's own port": {
    without: { password: exchanged, device: exchanged, owner: noOwner },
    isService: true,
    connect: (world, credential) => calls(world, credential, `https://${world.app.address}`),
  },
  "the gateway's calls": {
    without: onlyTokens,
    isService: true,
    connect: (world, credential) => calls(world, credential, `http://${world.gateway.address}`),
  },
  "the gateway's websites": { without: onlyTokens, isService: true, connect: website },
  'the Yjs gateway': { without: onlyTokens, isService: true, endsAtExpiry: true, connect: editors },
  "the dashboard's links": {
    without: { certificate: noCertificate, owner: noOwner },
    isService: true,
    connect: (world, credential) =>
      link(world, { ...credential, endpoints: [`ws://${world.gateway.dashboardAddress}`] }),
  },
  "the dashboard's logs": {
    without: onlyTokens,
    isService: true,
    async connect(world, credential) {
      const url = `http://${world.gateway.dashboardAddress}/v1/logs?namespace=default&name=news`
      return web(world, credential, 'GET', url, `${url}&follow`)
    },
  },
}
