/**
 * The NitroState target of the cluster benchmarks: starts three server processes (four for BFT) and connects clients to
 * them.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../base/index.ts'
import { connect, enter, Identity, key, put } from '../../src/client/index.ts'
import { numberedKey, serverEnvironment, serverFlags } from '../../src/cli/index.ts'
import type { Client, ConnectOptions } from '../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../src/identity/index.ts'
import { ownerOf } from '../../src/node/index.ts'
import { ServerProcess, eventually, freePorts } from './process.ts'
import { keyBytes, rangeKeys, txnPuts } from './target.ts'
import type { EtcdTarget } from './etcd.ts'
import type { Connections, Member } from './target.ts'

const startTimeoutMs = 30_000
/** A BFT cluster needs an operator. No benchmark signs anything with this key, which is the base point of Ed25519. */
const operator = `58${'66'.repeat(31)}`
const allNames = ['n1', 'n2', 'n3', 'n4']

/** Options of {@link startNitrostate}. */
export interface NitrostateOptions {
  readonly directory: string
  /** The compiled `src/cli/main.js`; another build's can be given to compare the two. */
  readonly mainPath: string
  /** Node arguments in addition to `serverFlags`. */
  readonly nodeArgs?: readonly string[]
  /** Default `raft`. With `bft` there are four servers. */
  readonly consensus?: 'raft' | 'bft'
  /** Whether all connections are encrypted. Clients then have an identity with the role `root`. */
  readonly isEncrypted?: boolean
  /** Enables authentication on a plain-text cluster. An encrypted cluster always has it enabled. */
  readonly hasPermissions?: boolean
  /** With `bft` and encryption: the clients of a load sign their commands, and verify receipts. */
  readonly isVerified?: boolean
}

/** The clients' credentials: none, or those of a user with the role `root`. */
type Login = Pick<ConnectOptions, 'identity' | 'token' | 'verify'>

/** A running cluster, with access to its processes and their output. */
export interface NitrostateTarget extends EtcdTarget {
  readonly processes: readonly ServerProcess[]
  readonly login: Login
}

/** Starts a cluster and waits until it has a leader. */
export async function startNitrostate(options: NitrostateOptions): Promise<NitrostateTarget> {
  const { directory, mainPath, nodeArgs = [], isEncrypted = false, hasPermissions = false } = options
  const { consensus = 'raft', isVerified = false } = options
  const names = consensus === 'bft' ? allNames : allNames.slice(0, 3)
  const ports = await freePorts(names.length)
  const addresses = ports.map((port) => `127.0.0.1:${port}`)
  const peers = names.map((name, at) => `${name}=${addresses[at]}`).join(',')
  const secretPath = join(directory, 'founding-secret')
  if (isEncrypted) {
    mkdirSync(directory, { recursive: true })
    writeFileSync(secretPath, randomBytes(32).toString('hex'), { mode: 0o600 })
  }
  const start = (name: string, entry: readonly string[] = ['--peers', peers]): ServerProcess => {
    const own = ['--name', name, '--data-dir', join(directory, name), ...entry, '--log-level', 'warn']
    if (consensus === 'bft') own.push('--consensus', consensus, '--operator', operator)
    if (isEncrypted) own.push('--tls', 'on', '--founding-secret', secretPath)
    // Where it can, a server sets its flags itself, so that another release runs with its own.
    const flags = !('execve' in process) || nodeArgs.length > 0 ? serverFlags : []
    const args = [...flags, ...nodeArgs, mainPath, 'server', ...own]
    return new ServerProcess(name, process.execPath, args, serverEnvironment(process.env))
  }
  const processes = names.map((name) => start(name))
  const restart = async (at: number): Promise<Member> => {
    await processes[at]?.stop()
    return (processes[at] = start(names[at] as string))
  }
  const addLearner = async (): Promise<string> => {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`
    processes.push(start('learner', ['--listen', address, '--join', addresses.join(), '--learner']))
    return address
  }
  const stop = async (): Promise<void> => void (await Promise.all(processes.map((server) => server.stop())))
  let login: Login = {}
  const leader = (): Promise<string> => leaderOf(addresses, login)
  const own = join(directory, 'n1')
  try {
    if (isEncrypted) login = await eventually(startTimeoutMs, () => identityAt(own, addresses))
    await eventually(startTimeoutMs, leader)
    if (hasPermissions && !isEncrypted) login = await tokenAt(own, addresses)
  } catch (error) {
    await stop()
    throw error
  }
  const open = (count: number): Promise<Connections> =>
    connections(addresses, count, isVerified ? { ...login, verify: true } : login)
  const variant = consensus === 'bft' ? ', BFT' : ''
  const name = isEncrypted ? 'NitroState, encrypted' : `NitroState${variant}`
  return { name, members: processes, processes, addresses, login, leader, connect: open, restart, addLearner, stop }
}

/** Issues an identity with the role `root`, acting as the cluster's owner. */
async function identityAt(dataDir: string, endpoints: readonly string[]): Promise<Login> {
  const owner = await connect({ endpoints, owner: await ownerOf(dataDir) })
  try {
    const { invite } = await owner.trust.invite({ user: 'load', role: 'root' })
    const content = await enter(decodeInvite(invite), nodeCertificates)
    return { identity: new Identity(content, { certificates: nodeCertificates, wallMs: () => systemClock.wallMs() }) }
  } finally {
    await owner.close()
  }
}

/** Enables authentication and logs in as root. All clients share the token. */
async function tokenAt(dataDir: string, endpoints: readonly string[]): Promise<Login> {
  const owner = await connect({ endpoints, owner: await ownerOf(dataDir) })
  const password = randomBytes(16).toString('hex')
  try {
    await owner.auth.userAdd('root', { password })
    await owner.auth.userGrantRole('root', 'root')
    await owner.auth.enable()
  } finally {
    await owner.close()
  }
  const body = JSON.stringify({ name: 'root', password })
  const answer = await fetch(`http://${endpoints[0]}/v3/auth/authenticate`, { method: 'POST', body })
  const { token } = (await answer.json()) as { token: string }
  return { token }
}

async function leaderOf(endpoints: readonly string[], login: Login): Promise<string> {
  const client = await connect({ endpoints, ...login, connectTimeoutMs: 30_000 })
  try {
    const { leader, ready } = await client.admin.status()
    if (leader === '' || !ready) throw new Error('the cluster has no leader yet')
    return leader
  } finally {
    await client.close()
  }
}

/** Opens clients that follow the leader. A first read makes sure that each is connected. */
export async function openClients(endpoints: readonly string[], count: number, login: Login = {}): Promise<Client[]> {
  const options = { endpoints, ...login, timeoutMs: 60_000, connectTimeoutMs: 30_000 }
  const clients = await Promise.all(Array.from({ length: count }, () => connect(options)))
  await Promise.all(clients.map((client) => client.store.get('arrived')))
  return clients
}

async function connections(endpoints: readonly string[], count: number, login: Login): Promise<Connections> {
  const clients = await openClients(endpoints, count, login)
  const at = (index: number): Client['store'] => (clients[index] as Client).store
  const name = (number: number): Uint8Array => numberedKey(number, keyBytes)
  const range = (number: number): { start: Uint8Array; end: Uint8Array } => ({
    start: name(number),
    end: name(number + rangeKeys),
  })
  const committed = { consistency: 'committed' } as const
  return {
    send: {
      put: (index, number, value) => at(index).put(name(number), value),
      get: (index, number) => at(index).get(name(number)),
      'get committed': (index, number) => at(index).get(name(number), committed),
      txn: (index, number, value) =>
        at(index)
          .txn()
          .if(key(name(number)).version.gt(0))
          .then(...Array.from({ length: txnPuts }, (_, i) => put(name(number + i), value)))
          .commit(),
      range: (index, number) => at(index).range(range(number)),
      'range committed': (index, number) => at(index).range({ ...range(number), ...committed }),
    },
    close: async () => void (await Promise.all(clients.map((client) => client.close()))),
  }
}
