/**
 * Fills in the server options that the operator left out. An invited node defaults to its host name, and to the local
 * address from which it reaches the cluster. A node whose data directory already belongs to a member keeps that
 * member's name and address.
 */
import { readFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { hostname } from 'node:os'
import { NitroError, equalBytes, messageOf } from '../../base/index.ts'
import { formatAddress, isLoopback, parseAddress } from '../../net/index.ts'
import { decodeInvite } from '../identity/index.ts'
import { readMembership } from '../replica/index.ts'
import { nodeFiles, readIdentity } from '../disk/index.ts'
import { decodeInput } from '../text/index.ts'
import { joinSecretVariable, parseJoinSecrets } from './join-secret.ts'
import type { ServerOptions } from './options.ts'
import { readInvite, readSecretFile } from './secret-file.ts'

const defaultPort = 7401
const dialMs = 3_000

/** Reads the files that settings name, and fills in what was not chosen. Throws `InvalidArgument`, `InviteInvalid`, `Unavailable`. */
export async function inferOptions(options: ServerOptions): Promise<ServerOptions> {
  const { dataDir, unchosen } = options
  if (options.discover !== undefined) {
    // A replica keeps its name and its address up to date by itself.
    const { joinSecret } = options
    return joinSecret === undefined ? options : { ...options, joinSecrets: await readJoinSecrets(joinSecret) }
  }
  const invite = options.invite === undefined ? undefined : await readInvite(options.invite)
  const secretFile = options.foundingSecret
  const foundingSecret = secretFile === undefined ? undefined : await readSecretFile(secretFile, 'founding secret')
  const settled = { ...options, invite, foundingSecret }
  const known = await readIdentity(nodeFiles, dataDir).catch(() => undefined)
  const name = unchosen.name ? (known?.name ?? (invite === undefined ? options.name : hostName())) : options.name
  const table = await readMembership(nodeFiles, dataDir).catch(() => undefined)
  const members = table?.configuration.members ?? []
  const knownAs = members.find((one) => known !== undefined && equalBytes(one.incarnation, known.incarnation))?.address
  const found = { ...settled, name, knownAs }
  return unchosen.listen ? { ...found, listen: await listenOf(found, members.length) } : found
}

/** Chooses the listen address when neither `--listen` nor `--peers` gives one. */
async function listenOf({ invite, knownAs, advertise, listen }: ServerOptions, members: number): Promise<string> {
  if (invite !== undefined) {
    const isOwn = knownAs !== undefined && (advertise === undefined || (await canListen(knownAs)))
    return isOwn ? knownAs : ownAddress(decodeInvite(invite).endpoints)
  }
  // An address that is advertised, or cannot be bound, may belong to a proxy that forwards to the default address.
  if (knownAs === undefined || advertise !== undefined) return listen
  // No other member dials a single node, and its local clients expect the default address.
  const isSought = members > 1 || !isLoopback(parseAddress(knownAs).host)
  return isSought && (await canListen(knownAs)) ? knownAs : listen
}

function canListen(address: string): Promise<boolean> {
  const { host, port } = parseAddress(address)
  if (port === 0) return Promise.resolve(false)
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', () => resolve(false))
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)))
  })
}

async function readJoinSecrets(path: string): Promise<readonly string[]> {
  const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
    // Neither the path nor the system's message is passed on, because a secret may have been given in place of the path.
    throw new NitroError(
      'InvalidArgument',
      `cannot read the file that --join-secret (NITROSTATE_JOIN_SECRET) names: ${code}. ` +
        `That setting takes a path; the secret itself goes into ${joinSecretVariable}`,
    )
  })
  return parseJoinSecrets(await decodeInput(bytes, path), path)
}

/** The first part of the host's name, with the characters that a member's name may have. */
function hostName(): string {
  const [first = ''] = hostname().split('.', 1)
  return (
    first
      .replaceAll(/[^A-Za-z0-9_-]/g, '-')
      .replace(/^[^A-Za-z0-9]+/, '')
      .slice(0, 63) || 'node'
  )
}

/** Returns the local address of a connection to the cluster, with the default port. */
async function ownAddress(endpoints: readonly string[]): Promise<string> {
  const reasons: string[] = []
  for (const endpoint of endpoints) {
    try {
      return formatAddress(await localAddressTo(endpoint), defaultPort)
    } catch (error) {
      reasons.push(`${endpoint}: ${messageOf(error)}`)
    }
  }
  throw new NitroError('Unavailable', `no member of the invite's cluster can be reached; ${reasons.join('; ')}`)
}

function localAddressTo(endpoint: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ ...parseAddress(endpoint), timeout: dialMs })
    socket.once('connect', () => {
      const { localAddress = '127.0.0.1' } = socket
      socket.destroy()
      resolve(localAddress)
    })
    socket.once('timeout', () => socket.destroy(new Error('no answer')))
    socket.once('error', reject)
  })
}
