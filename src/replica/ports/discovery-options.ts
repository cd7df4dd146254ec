/** The options of a replica that finds its peers by itself, and their validation. */
import { NitroError, utf8 } from '../../../base/index.ts'
import { isLoopback, isWildcard, joinProofsMax, parseAddress } from '../../../net/index.ts'
import type { Address } from '../../../net/index.ts'
import { isLeftOut, readFoundUntil } from './found-until.ts'

/** The options with which identical replicas form and heal a cluster. All but `discover` need `discover`. */
export interface DiscoverySettings {
  /**
   * Where the replicas are: a list of addresses with one replica each (an array, or a string with commas), or
   * `dns:NAME:PORT` for a name that resolves to all of them. It implies TLS, and excludes `peers`, `join`, `invite` and BFT.
   */
  readonly discover?: string | readonly string[] | undefined
  /**
   * The secret with which replicas admit each other: at least 32 random characters, unique to the cluster. Whoever has it
   * can do everything. While it is being changed, give a list of up to four; two replicas need one in common.
   */
  readonly joinSecret?: string | readonly string[] | undefined
  /** How many replicas vote, from 1 to 9. The highest value among the connected members counts. Default 3. */
  readonly voters?: number | undefined
  /**
   * With DNS: the number of replicas, at least `voters`. Fewer found no cluster, not even from the archive. Default: `voters` if
   * `foundUntil` is given; otherwise the replicas only join a cluster.
   */
  readonly bootstrapExpect?: number | undefined
  /**
   * With DNS or an automatic restore, replicas found a cluster without data only before this time, such as `'2027-03-01T15:00Z'`.
   * Write a fixed time shortly after the first deploy, and leave it in place. A time that is computed at each start never passes, and protects nothing.
   *
   * It may be at most a week ahead. A time needs its zone, a date alone means 00:00 UTC, and an empty string means none. It is enough
   * that one replica has it. It is not needed with `onQuorumLoss: 'reset'`, and `backup.mustExist` overrules it.
   */
  readonly foundUntil?: string | Date | undefined
  /**
   * What happens when most voters have lost their disks. With `wait`, the default, the others stay unready until somebody
   * recovers the cluster. With `reset`, they **discard all data** after a minute, and found a new cluster.
   * With `backup.fetch` or `backup.fetchCommand`, that cluster is restored from the archive.
   *
   * `reset` needs a list or `bootstrapExpect`. After a reset, clients need new invites, and the former holder of a lock
   * may act as if it held the lock until its lease ends.
   */
  readonly onQuorumLoss?: 'wait' | 'reset' | undefined
  /** A label for this replica's failure domain. Votes are spread over as many zones as possible. */
  readonly zone?: string | undefined
  /** A member without a vote is removed when it has been away for this long. Default: five minutes. */
  readonly removeAfterMs?: number | undefined
}

/** {@link DiscoverySettings}, validated and with defaults. */
export interface DiscoveryOptions {
  /** The listed addresses; empty with `dns`. */
  readonly list: readonly string[]
  readonly dns: Address | undefined
  readonly secrets: readonly Uint8Array[]
  readonly voters: number
  readonly bootstrapExpect: number | undefined
  /** In milliseconds since 1970; 0 for none. */
  readonly foundUntilMs: number
  /** The option `backup.mustExist`. */
  readonly mustExist?: boolean | undefined
  readonly onQuorumLoss: 'wait' | 'reset'
  /** Empty for none. */
  readonly zone: string
  readonly removeAfterMs: number
  readonly archive?: FoundingArchive | undefined
  /** Set for a replica with `dataDir` and without `listen`. */
  readonly worker?: WorkerLayout | undefined
}

/** The directories of workers, which share the option `dataDir`. */
export interface WorkerLayout {
  /** The option `dataDir`. */
  readonly root: string
  /** The folders of all listed workers, and this worker's. */
  readonly folders: readonly string[]
  readonly own: string
  /** Whether `root` held a single node at the start, and none of the folders had data. */
  readonly mayTakeOver: boolean
}

/** The continuous backup from which empty replicas found their cluster. */
export interface FoundingArchive {
  readonly environment: string
  /** Writes the newest point as the seed of `dataDir`. Throws unless that succeeds, or the archive seems empty. */
  restore(request: ArchiveRequest): Promise<ArchiveOutcome>
  /** Resolves once every later restore is sure to begin above a cluster that is founded at this revision. */
  recordFounding(firstRevision: number, signal: AbortSignal): Promise<void>
}

export interface ArchiveOutcome {
  readonly kind: 'restored' | 'empty'
  /** Above the revisions of all earlier clusters of the archive. */
  readonly firstRevision: number
  /** The cluster and log index of the restored point; undefined if the archive is empty. */
  readonly point?: { readonly clusterId: string; readonly index: number }
  /** Logs what the new cluster begins with. */
  readonly report: () => void
  /**
   * Lists the archive again; call it after the founding is recorded. It waits while others write to the archive, and returns false
   * if the restore must be repeated. Throws if the listings cannot be believed.
   */
  readonly confirm: (request: ConfirmRequest) => Promise<boolean>
}

export interface ConfirmRequest extends Pick<ArchiveRequest, 'scratch' | 'signal'> {
  readonly waitsFor: (why: string) => void
}

export interface ArchiveRequest {
  readonly dataDir: string
  /** A folder that the restore makes, and removes again. */
  readonly scratch: string
  readonly signal: AbortSignal
  readonly onProgress: (share: number) => void
}

/** The most members of a discovered cluster. Each is linked with all others, and every hello carries the member table. */
export const membersMax = 64
const votersMax = 9
const secretCharsMin = 32
const zoneCharsMax = 64
const dependents = ['joinSecret', 'voters', 'bootstrapExpect', 'onQuorumLoss', 'zone', 'removeAfterMs'] as const

/** Returns undefined without `discover`. Throws `InvalidArgument`. */
export function resolveDiscovery(settings: DiscoverySettings, wallMs: number): DiscoveryOptions | undefined {
  const { discover, voters = 3, bootstrapExpect, onQuorumLoss = 'wait', zone = '', removeAfterMs = 300_000 } = settings
  if (discover === undefined) {
    const stray = dependents.find((name) => settings[name] !== undefined)
    if (stray === undefined && isLeftOut(settings.foundUntil)) return undefined
    bad(stray ?? 'foundUntil', 'has no use without discover, which is missing')
  }
  const { list, dns } = sourceOf(discover)
  checkWhole('voters', voters, 1, votersMax)
  checkWhole('removeAfterMs', removeAfterMs, 1_000, 365 * 86_400_000)
  if (dns === undefined && list.length < voters) {
    const ways = 'list more, lower voters, or write dns:NAME:PORT for a name that stands for many replicas'
    bad('discover', `only listed replicas vote, and the list has ${list.length} for ${voters} voters; ${ways}`)
  }
  if (bootstrapExpect !== undefined) {
    if (dns === undefined) bad('bootstrapExpect', 'has no use with a list, where all listed replicas found the cluster')
    checkWhole('bootstrapExpect', bootstrapExpect, 1, membersMax)
    if (bootstrapExpect < voters) bad('bootstrapExpect', `must be at least voters, which is ${voters}`)
  }
  if (!['wait', 'reset'].includes(onQuorumLoss)) {
    bad('onQuorumLoss', `must be wait or reset, not ${JSON.stringify(onQuorumLoss)}`)
  }
  if (onQuorumLoss === 'reset' && dns !== undefined && bootstrapExpect === undefined) {
    bad('onQuorumLoss', 'reset needs bootstrapExpect or a list, or no new cluster could be founded')
  }
  if (typeof zone !== 'string' || zone.length > zoneCharsMax) {
    bad('zone', `must be a string of at most ${zoneCharsMax} characters`)
  }
  const secrets = secretsOf(settings.joinSecret)
  const foundUntilMs = readFoundUntil(settings.foundUntil, wallMs)
  return { list, dns, secrets, voters, bootstrapExpect, foundUntilMs, onQuorumLoss, zone: zone.trim(), removeAfterMs }
}

/** Whether all replicas are on this machine, because only loopback addresses are listed. */
export function isOnOneMachine({ list }: DiscoveryOptions): boolean {
  return list.length > 0 && list.every((address) => isLoopback(parseAddress(address).host))
}

function sourceOf(discover: unknown): Pick<DiscoveryOptions, 'list' | 'dns'> {
  const list = textsOf('discover', discover)
    .flatMap((text) => text.toLowerCase().split(/[\s,]+/))
    .filter((entry) => entry !== '')
  // `dns:7401` is the address of a host called dns.
  const name = list.find((entry) => /^dns:(?!\d+$)/.test(entry))
  if (name !== undefined) {
    if (list.length > 1) bad('discover', 'is either one dns:NAME:PORT or a list of addresses')
    return { list: [], dns: addressOf(name.slice('dns:'.length), name) }
  }
  if (list.length === 0) bad('discover', 'is empty')
  if (list.length > membersMax) bad('discover', `has ${list.length} addresses, and the limit is ${membersMax}`)
  for (const [at, entry] of list.entries()) {
    addressOf(entry, entry)
    if (list.indexOf(entry) < at) bad('discover', `lists ${entry} twice`)
  }
  return { list, dns: undefined }
}

function addressOf(text: string, entry: string): Address {
  let address: Address
  try {
    address = parseAddress(text)
  } catch {
    return bad('discover', `${JSON.stringify(entry)} is neither HOST:PORT nor dns:NAME:PORT`)
  }
  return address.port === 0 || isWildcard(address.host) ? bad('discover', `${entry} cannot be dialed`) : address
}

function secretsOf(given: unknown): readonly Uint8Array[] {
  const secrets = textsOf('joinSecret', given ?? [])
  if (secrets.length === 0) {
    bad('joinSecret', 'is missing; give every replica the same secret, such as one from "openssl rand -hex 32"')
  }
  if (secrets.length > joinProofsMax)
    bad('joinSecret', `has ${secrets.length} secrets, and the limit is ${joinProofsMax}`)
  const short = secrets.find(({ length }) => length < secretCharsMin)
  if (short !== undefined)
    bad('joinSecret', `has ${short.length} characters; it needs ${secretCharsMin}, drawn at random`)
  return secrets.map((secret) => utf8(secret))
}

/** Drops the white space around each text, and empty ones, which files and variables often bring along. */
function textsOf(option: string, given: unknown): readonly string[] {
  return [given]
    .flat()
    .map((text) => (typeof text === 'string' ? text.trim() : bad(option, 'must be a string or a list of strings')))
    .filter((text) => text !== '')
}

function checkWhole(option: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  bad(
    option,
    `must be a whole number from ${min} to ${max}, not ${typeof value === 'number' ? value : JSON.stringify(value)}`,
  )
}

/** Throws `InvalidArgument` for an option. */
export function bad(option: string, why: string): never {
  throw new NitroError('InvalidArgument', `${option}: ${why}`, { details: { option } })
}
