/**
 * Dials a host name that stands for several machines, such as the discovery name of a cluster. A socket would stay with
 * the first machine that accepts a connection, even if that one is frozen or is no member yet.
 */
import { NitroError } from '../../base/index.ts'
import type { Random } from '../../base/index.ts'
import { formatAddress, isPermanentRefusal, isUrl, parseAddress } from '../../net/index.ts'
import type { Encryption } from '../../net/index.ts'
import { inTime } from '../waiting/index.ts'
import { dialAny, shuffled } from './dialing.ts'
import type { DialName, DialPlan } from './dialing.ts'

/** Returns the IP addresses of a host name. */
type Resolve = (host: string) => Promise<readonly string[]>

/** Returns a {@link DialName} for clients that encrypt. `policy` is the encryption of a client without an identity. */
export function nameDialer(resolve: Resolve, random: Random, policy: Encryption | undefined): DialName {
  return async (plan, endpoint) => {
    const machines = await machinesOf(endpoint, resolve, plan)
    if (machines === undefined) return undefined
    // The transport sees only the machines' addresses, so it could not apply a policy that depends on the name.
    if (policy && (policy.dials(endpoint) !== 'never' || machines.some((one) => policy.dials(one) === 'only')))
      return undefined
    const failures = new Map<string, NitroError>()
    const dialed = await dialAny({
      ...plan,
      addresses: shuffled(machines, random).filter((address) => address !== plan.avoided),
      dialName: undefined,
      // A loopback address would allow plain text, which the name does not.
      verify: (theirs, link) =>
        link.security === undefined
          ? new NitroError('EncryptionRequired', `${theirs.name} answers in plain text`)
          : plan.verify(theirs, link),
      failed: (address, error) => void failures.set(address, error),
    })
    if (dialed === undefined) throw combined(failures)
    return { ...dialed, name: endpoint }
  }
}

/** Returns undefined unless the endpoint stands for several machines. */
async function machinesOf(endpoint: string, resolve: Resolve, plan: DialPlan): Promise<string[] | undefined> {
  if (isUrl(endpoint)) return undefined
  const { host, port } = parseAddress(endpoint)
  if (/^localhost$|^[\d.]+$|:/.test(host)) return undefined
  // The transport reports a name that does not resolve.
  const lookup = resolve(host).catch(() => [])
  const late = (): NitroError => new NitroError('Unavailable', `${host} was not resolved within ${plan.timeoutMs} ms`)
  const hosts = [...new Set(await inTime(plan.scheduler, plan.timeoutMs, lookup, plan.signal, late))]
  // One machine may have both an IPv4 and an IPv6 address.
  const families = new Set(hosts.map((one) => one.includes(':')))
  return hosts.length > families.size ? hosts.map((one) => formatAddress(one, port)) : undefined
}

/** A refusal is permanent only if every machine that answers refuses alike, or the client's certificate was revoked. */
function combined(failures: ReadonlyMap<string, NitroError>): NitroError {
  const errors = [...failures.values()]
  const revoked = errors.find(({ code }) => code === 'CertificateRevoked')
  if (revoked !== undefined) return revoked
  const answers = errors.filter(({ code }) => code !== 'Unavailable')
  const [first] = answers
  const isAlike = answers.every(
    ({ code, details }) => code === first?.code && details['reason'] === first.details['reason'],
  )
  if (first !== undefined && isAlike && isPermanentRefusal(first)) {
    // These details make a running client give its cluster up, which may still come back on a machine that is down.
    const details = answers.length === errors.length ? { ...first.details, machines: errors.length } : {}
    return new NitroError(first.code, first.message, { details })
  }
  const lines = [...failures].map(([address, { code, message }]) => `${address}: ${code}, ${message}`)
  const isCertificateRefused = errors.some(({ code }) => code === 'CertificateInvalid')
  return new NitroError('Unavailable', lines.join('; '), { details: { isCertificateRefused } })
}
