/** What `discover` changes in opening a node: the options that it excludes and implies, and the port of a worker. */
import { hostname } from 'node:os'
import { NitroError, isNitroError, systemClock } from '../../base/index.ts'
import { isLoopback, parseAddress } from '../../net/index.ts'
import { connectCall, resolveDiscovery } from '../replica/index.ts'
import type { DiscoveryOptions, ReplicaPorts } from '../replica/index.ts'
import { pause } from '../waiting/index.ts'
import type { NodeListener } from './listener.ts'
import type { NodeOptions } from './options.ts'

const bindPauseMs = 250
/** In an ordinary reload, a process manager frees the port of the old worker within this time. */
const ordinaryWaitMs = 20_000

/** Returns the options of discovery; undefined without `discover`. Throws `InvalidArgument`. */
export function discoveryOf(options: NodeOptions): DiscoveryOptions | undefined {
  if (options.discover !== undefined) checkExclusions(options)
  const resolved = resolveDiscovery(options, (options.ports?.clock ?? systemClock).wallMs())
  if (resolved === undefined) return undefined
  const discovery = { ...resolved, mustExist: options.backup?.mustExist }
  if (options.advertise !== undefined && parseAddress(options.advertise).port === 0) {
    throw new NitroError('InvalidArgument', 'advertise: port 0 cannot be dialed', { details: { option: 'advertise' } })
  }
  if (options.listen !== undefined) return discovery
  const addresses = discovery.list.map((address) => parseAddress(address))
  const localPorts = new Set(addresses.filter(({ host }) => isLoopback(host)).map(({ port }) => port))
  if (localPorts.size > 0 && localPorts.size === addresses.length && options.advertise === undefined) return discovery
  const message =
    'listen: a replica needs an address to listen on, such as 0.0.0.0:7401. Only workers on one machine leave it out: ' +
    'they list a loopback port for each worker in discover, and give no advertise'
  throw new NitroError('InvalidArgument', message, { details: { option: 'listen' } })
}

function checkExclusions(options: NodeOptions): void {
  const { tls = 'on' } = options
  const exclusions: readonly (readonly [isGiven: boolean, option: string, why: string])[] = [
    [options.peers !== undefined, 'peers', 'replicas find each other'],
    [options.join !== undefined, 'join', 'replicas find their cluster'],
    [options.invite !== undefined, 'invite', 'replicas join with joinSecret'],
    [options.foundingSecret !== undefined, 'foundingSecret', 'replicas found their cluster with joinSecret'],
    [options.learner === true, 'learner', 'the leader decides who votes'],
    [options.consensus === 'bft', 'consensus bft', "members of a BFT cluster change only with the operator's key"],
    [tls !== 'on', `tls ${tls}`, 'replicas always use TLS'],
    [Boolean(options.insecure), 'insecure', 'replicas always use TLS'],
  ]
  for (const [isGiven, option, why] of exclusions) {
    if (isGiven) throw new NitroError('InvalidArgument', `discover and ${option} exclude each other: ${why}`)
  }
}

/** The host name, as the first part of a member's name. */
export function defaultReplicaName(): string {
  return /[A-Za-z0-9][\w-]{0,62}/.exec(hostname())?.[0] ?? 'replica'
}

/** Listens on the first free address of a list, and waits while all are taken. Returns that address. */
export async function listenOnFree(
  listener: NodeListener,
  list: readonly string[],
  { logger, scheduler }: ReplicaPorts,
  dataDir: string | undefined,
): Promise<string> {
  const forScripts = dataDir === undefined ? '' : `. A script reaches running replicas with ${connectCall(dataDir)}`
  const waiting = `waiting for a free port: discover needs one for each worker${forScripts}`
  for (let round = 0; ; round++) {
    for (const address of list) {
      try {
        await listener.open(address)
        return address
      } catch (error) {
        if (!isNitroError(error, 'AddressInUse')) throw error
      }
    }
    if (round === 0) logger.info({ addresses: list }, waiting)
    if (round * bindPauseMs === ordinaryWaitMs) logger.warn({ addresses: list }, waiting)
    await pause(scheduler, bindPauseMs)
  }
}
