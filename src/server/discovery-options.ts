/** Reads the settings with which identical replicas find each other. `openNode` checks their ranges and combinations. */
import { homePath } from './config-file.ts'
import { joinSecretVariable, parseJoinSecrets } from './join-secret.ts'
import { invalid, readList } from './setting-values.ts'
import type { GivenSettings } from './setting-values.ts'

/** Each of them is undefined without `discover`. */
export interface ServerDiscoveryOptions {
  /** `dns:NAME:PORT`, or addresses separated by commas. */
  readonly discover?: string | undefined
  /** Path of the file. */
  readonly joinSecret?: string | undefined
  /** The secrets themselves: those of the environment, or those of the file once it has been read. */
  readonly joinSecrets?: readonly string[] | undefined
}

/** `secretText` is the value of {@link joinSecretVariable}. Throws `InvalidArgument`. */
export function readDiscovery(given: GivenSettings, secretText = ''): ServerDiscoveryOptions {
  if (given.discover === undefined) {
    const { joinSecret, voters, bootstrapExpect, onQuorumLoss, zone, removeAfterMs } = given
    const secret = secretText === '' ? joinSecret : { origin: joinSecretVariable }
    const stray = secret ?? voters ?? bootstrapExpect ?? onQuorumLoss ?? zone ?? removeAfterMs
    if (stray !== undefined)
      throw invalid(stray, 'this setting needs --discover, which says where the other replicas are')
    return {}
  }
  const manual = given.peers ?? given.join ?? given.invite ?? given.foundingSecret
  if (manual !== undefined) {
    throw invalid(
      manual,
      'with --discover, replicas found and join their cluster by themselves: give only one of the two',
    )
  }
  if (given.listen === undefined)
    throw invalid(given.discover, 'a replica needs --listen, such as --listen 0.0.0.0:7401')
  return {
    discover: readList(given.discover)?.join(','),
    ...readSecretSource(given, secretText),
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
