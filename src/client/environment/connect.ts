/**
 * The `connect` function of the package's main entry point in Node. It resolves identity files, invites and endpoints
 * from the options or from environment variables, then connects a client.
 */
import { NitroError, OptionRules, checkList, checkObject } from '../../../base/index.ts'
import type { BasicLogger, Logger } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import { Identity, connect as connectWith, encryptionByName, enter } from '../index.ts'
import type { Client, ConnectOptions } from '../index.ts'
import { decodeInvite, deviceKeysIn, identityPath, nodeCertificates, readIdentityFile } from '../../identity/index.ts'
import { connectToDirectory } from './data-directory.ts'
import { openIdentity } from './open-identity.ts'

/** The options that decide which cluster is reached, and as whom. The client checks the others. */
const entryRules = new OptionRules<Pick<EntryOptions, 'dataDir' | 'endpoints' | 'identity' | 'invite' | 'trust'>>({
  dataDir: 'string',
  endpoints: 'any',
  identity: 'any',
  invite: 'string',
  trust: 'string',
})

/** Options of `connect` with a data directory, an identity or an invite. Each of them names endpoints, so `endpoints` is optional. */
export interface EntryOptions<
  List extends readonly Program[] = readonly Program[],
  Log extends BasicLogger = Logger,
> extends Omit<ConnectOptions<List, Log>, 'endpoints' | 'identity' | 'encryption'> {
  /**
   * The `dataDir` of a node, or of replicas, on this machine. The client connects to one that runs, even if it has no port, and has full
   * access as the cluster's owner. The process must be able to read the directory. Endpoints and other logins cannot be given with it.
   *
   * If no node runs there, `connect` throws `Unavailable` at once, unless `connectTimeoutMs` gives it time to wait.
   */
  readonly dataDir?: string | undefined
  /**
   * Default: the identity's endpoints. If neither `identity` nor `invite` is passed, NITROSTATE_ENDPOINTS takes
   * precedence over them.
   */
  readonly endpoints?: readonly string[] | undefined
  /** An identity, or the path of its file. Default: the file that NITROSTATE_IDENTITY names. */
  readonly identity?: Identity | string | undefined
  /**
   * An invite for a service or a person. It yields an identity that lasts as long as the process; with `device`, it
   * enrols the device. Default: NITROSTATE_INVITE.
   */
  readonly invite?: string | undefined
  /**
   * The id of the authority of an encrypted cluster, as `nitrostate trust status` shows it. With it, a client without an identity can
   * log in by a password or token.
   */
  readonly trust?: string | undefined
}

/**
 * Connects to a cluster through any of its nodes, or with `dataDir` through one on this machine. Without endpoints and without options it uses NITROSTATE_IDENTITY or NITROSTATE_INVITE,
 * and NITROSTATE_ENDPOINTS.
 * Throws `Unavailable`, which names each endpoint and its error, when no endpoint answered in time; the refusal itself when every
 * endpoint refused for good (`WrongCluster`, `UnsupportedVersion`, `EncryptionRequired`, `CertificateRevoked` ...); `InviteInvalid`;
 * `AuthFailed`, `NoPasswordUser` or `InvalidAuthToken` when the login is refused; `InvalidArgument`; or `signal.reason`.
 */
export async function connect<const List extends readonly Program[] = readonly []>(
  options?: ConnectOptions<List, BasicLogger> | EntryOptions<List, BasicLogger>,
): Promise<Client<List>> {
  // An address or a list of addresses in place of the options must not lead to the cluster of the environment.
  if (options) checkObject(options, 'what connect is given', "{ endpoints: ['127.0.0.1:7401'] }")
  if (Array.isArray(options)) checkList(options.endpoints, 'endpoints', "['127.0.0.1:7401']")
  entryRules.check(options, 'connect')
  if (options && 'dataDir' in options) return connectToDirectory(options)
  const { identity: given, invite, trust, ...rest } = Object(options) as EntryOptions<List>
  if (rest.device !== undefined && given === undefined) {
    const device = typeof rest.device === 'string' && rest.device !== '' ? deviceKeysIn(rest.device) : rest.device
    const encryption = trust === undefined ? {} : { encryption: encryptionByName(trust, nodeCertificates) }
    return connectWith<List>({ ...(rest as ConnectOptions<List>), ...encryption, device, invite })
  }
  if (trust !== undefined) {
    if (given !== undefined || invite !== undefined) {
      throw new NitroError('InvalidArgument', 'an identity and an invite say whom to trust: leave out trust')
    }
    return connectWith<List>({
      ...(rest as ConnectOptions<List>),
      encryption: encryptionByName(trust, nodeCertificates),
    })
  }
  const isAsked = given !== undefined || invite !== undefined
  // With explicit endpoints, the environment is ignored.
  if (!isAsked && rest.endpoints !== undefined) return connectWith<List>(options as ConnectOptions<List>)
  const moved = isAsked ? undefined : endpointsOfEnvironment()
  const identity = await identityFrom(given, invite, moved)
  const endpoints = rest.endpoints ?? moved ?? identity?.endpointsFor(Boolean(rest.verify))
  if (endpoints !== undefined) return connectWith<List>({ ...rest, endpoints, ...(identity && { identity }) })
  if (options === undefined) throw noEndpointsError()
  return connectWith<List>(options as ConnectOptions<List>)
}

/** Reads NITROSTATE_ENDPOINTS. The runner sets it for its services, and operators set it when a cluster has moved. */
function endpointsOfEnvironment(): readonly string[] | undefined {
  const list = (process.env['NITROSTATE_ENDPOINTS'] ?? '').split(',').map((one) => one.trim())
  const endpoints = list.filter((one) => one !== '')
  return endpoints.length === 0 ? undefined : endpoints
}

function noEndpointsError(): NitroError {
  const message =
    `after "nitrostate login", export NITROSTATE_IDENTITY=${identityPath(process.env) ?? 'FILE'}; ` +
    "or set NITROSTATE_INVITE, or give connect endpoints: { endpoints: ['127.0.0.1:7401'] }, or the dataDir of a node on this machine"
  return new NitroError('InvalidArgument', message)
}

async function identityFrom(
  given: EntryOptions['identity'],
  invite: string | undefined,
  moved: readonly string[] | undefined,
): Promise<Identity | undefined> {
  if (given instanceof Identity) return given
  const { NITROSTATE_IDENTITY: path = '', NITROSTATE_INVITE: text = '' } = process.env
  const file = given ?? (invite === undefined && path !== '' ? path : undefined)
  if (file !== undefined) return identityAt(file)
  const shown = invite ?? text
  if (shown === '') return undefined
  const parts = decodeInvite(shown)
  const content = await enter({ ...parts, endpoints: moved ?? parts.endpoints }, nodeCertificates)
  return openIdentity(content, { invite: () => shown })
}

/** Loads an identity from a file, and writes its renewals back to that file. Throws `InvalidArgument`. */
export async function identityAt(file: string): Promise<Identity> {
  const content = await readIdentityFile(file)
  if (content !== undefined) return openIdentity(content, { path: file })
  throw new NitroError('InvalidArgument', `there is no identity file ${file}; "nitrostate login" makes one`)
}
