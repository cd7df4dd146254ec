/** Reads the settings with which identical replicas find each other, and refuses the settings that they exclude. */
import { membersMax } from '../replica/index.ts'
import { homePath } from './config-file.ts'
import { joinSecretVariable, parseJoinSecrets } from './join-secret.ts'
import { invalid, parseAddress, readBoolean, readChoice, readCount, readList, readMilliseconds, readText } from './setting-values.ts'
import type { GivenSettings, SettingValue } from './setting-values.ts'

const quorumLossModes = ['wait', 'reset'] as const

/** Each of them is undefined without `discover`. */
export interface ServerDiscoveryOptions {
  /** `dns:NAME:PORT`, or addresses separated by commas. */
  readonly discover?: string | undefined
  /** Path of the file. */
  readonly joinSecret?: string | undefined
  /** The secrets themselves: those of the environment, or those of the file once it has been read. */
  readonly joinSecrets?: readonly string[] | undefined
  readonly voters?: number | undefined
  readonly bootstrapExpect?: number | undefined
  readonly onQuorumLoss?: (typeof quorumLossModes)[number] | undefined
  readonly zone?: string | undefined
  readonly removeAfterMs?: number | undefined
}

/** `secretText` is the value of {@link joinSecretVariable}. Throws `InvalidArgument`. */
export function readDiscovery(given: GivenSettings, secretText = ''): ServerDiscoveryOptions {
  if (given.discover === undefined) {
    const { joinSecret, voters, bootstrapExpect, onQuorumLoss, zone, removeAfterMs } = given
    const secret = secretText === '' ? joinSecret : { origin: joinSecretVariable }
    const stray = secret ?? voters ?? bootstrapExpect ?? onQuorumLoss ?? zone ?? removeAfterMs
    if (stray !== undefined) throw invalid(stray, 'this setting needs --discover, which says where the other replicas are')
    return {}
  }
  const discover = readTarget(given.discover)
  refuseExcluded(given)
  if (given.listen === undefined) {
    const port = discover.slice(discover.lastIndexOf(':') + 1)
    throw invalid(given.discover, `a replica needs --listen, such as --listen 0.0.0.0:${port}`)
  }
  return {
    discover,
    ...readSecretSource(given, secretText),
    voters: readCount(given.voters, membersMax, 1),
    bootstrapExpect: readCount(given.bootstrapExpect, membersMax, 1),
    onQuorumLoss: readChoice(given.onQuorumLoss, quorumLossModes),
    zone: readText(given.zone),
    removeAfterMs: readMilliseconds(given.removeAfterMs, 1, Number.MAX_SAFE_INTEGER),
  }
}

function readTarget(given: SettingValue): string {
  const items = readList(given) ?? []
  const target = items.join(',')
  if (items.some((item) => item.startsWith('dns:'))) {
    if (/^dns:[^\s:/,]+:\d+$/.test(target)) return target
    throw invalid(given, `expected one dns:NAME:PORT or a list of host:port, not "${target}"`)
  }
  for (const item of items) parseAddress(item, given.origin)
  return target
}

function refuseExcluded(given: GivenSettings): void {
  const learner = readBoolean(given.learner) === true ? given.learner : undefined
  const manual = given.peers ?? given.join ?? given.invite ?? given.foundingSecret ?? learner
  if (manual !== undefined) {
    throw invalid(manual, 'with --discover, replicas found and join their cluster by themselves: give only one of the two')
  }
  if (readText(given.consensus)?.toLowerCase() === 'bft') {
    throw invalid(given.consensus, '--discover works only with raft: name the members of a BFT cluster with --peers')
  }
  if (readText(given.tls)?.toLowerCase() === 'off') {
    throw invalid(given.tls, '--discover needs encrypted connections: leave --tls out')
  }
}

function readSecretSource(
  { discover, joinSecret }: GivenSettings,
  secretText: string,
): Pick<ServerDiscoveryOptions, 'joinSecret' | 'joinSecrets'> {
  if (secretText !== '') {
    if (joinSecret !== undefined) throw invalid(joinSecret, `give either this file or ${joinSecretVariable}, not both`)
    return { joinSecrets: parseJoinSecrets(secretText, joinSecretVariable) }
  }
  if (joinSecret === undefined) {
    throw invalid(discover, `replicas need a shared secret: give --join-secret FILE, or set ${joinSecretVariable}`)
  }
  // Unlike other settings, a wrong value is not quoted, because it may be the secret.
  if (typeof joinSecret.value !== 'string' || joinSecret.value.trim() === '') {
    throw invalid(joinSecret, 'expected the path of a file with one secret on each line')
  }
  return { joinSecret: homePath(joinSecret.value.trim()) }
}
