/** Finds the API server of Kubernetes and the credentials for it: in the address, or else in the pod's service account. */
import { formatAddress } from '../../../../../net/index.ts'
import { decodeInputSync } from '../../../../text/decoder.ts'
import { hostAndPort, wrongAddress } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { secretOf, switchOf, tlsOf } from '../../adapters/parameters.ts'
import type { TlsFiles } from '../../adapters/parameters.ts'

const defaultAccountPath = '/var/run/secrets/kubernetes.io/serviceaccount'
const defaultPort = 443
const fileBytesMax = 1 << 20

export interface Access {
  readonly hosts: readonly string[]
  /** The namespace of Kubernetes that has the Services. */
  readonly namespace: string
  /** Both read their files again, because the kubelet replaces them while the pod runs. */
  readonly tls: () => Promise<TlsFiles | undefined>
  readonly token: () => Promise<string | undefined>
}

/** Throws `InvalidArgument`. */
export async function accessOf(address: AdapterAddress, context: AdapterContext): Promise<Access> {
  const { parameters } = address
  if (address.user !== undefined || address.password !== undefined)
    throw wrongAddress(address, 'Kubernetes takes no password; give a token as ?token=... or ?token-file=...')
  if (address.path !== '') throw wrongAddress(address, 'it has a path; name a namespace with ?namespace=...')
  const hosts = hostsOf(address, context)
  const accountPath = parameters.get('service-account') ?? defaultAccountPath
  const accountFile = async (name: string): Promise<string | undefined> => {
    const bytes = await context.readFile(`${accountPath}/${name}`, fileBytesMax)
    return bytes && decodeInputSync(bytes, `${accountPath}/${name}`).trim()
  }
  const isPlain = switchOf(address, 'tls') === false
  // The pod's token goes only to a server that the pod's own authority has certified.
  const usesAccount = !isPlain && !parameters.has('ca') && (await accountFile('ca.crt')) !== undefined
  const needsAccount = address.hosts.length === 0 || parameters.has('service-account')
  if (needsAccount && !usesAccount && !parameters.has('ca')) {
    const remedy = 'set automountServiceAccountToken: true in the pod, or give ca and token-file'
    throw wrongAddress(address, `it needs TLS and a service account in ${accountPath}; ${remedy}`)
  }
  const namespace = parameters.get('namespace') ?? (await accountFile('namespace')) ?? 'default'
  if (!/^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/.test(namespace))
    throw wrongAddress(address, 'namespace must have up to 63 small letters, digits and dashes')
  const access: Access = {
    hosts,
    namespace,
    async tls() {
      const given = await tlsOf(address, context)
      const ca = usesAccount ? await accountFile('ca.crt') : undefined
      return isPlain ? undefined : { ...given, ...(ca !== undefined && { ca }) }
    },
    token: async () => (await secretOf(address, 'token', context)) ?? (usesAccount ? accountFile('token') : undefined),
  }
  await Promise.all([access.tls(), access.token()])
  return access
}

function hostsOf(address: AdapterAddress, { environment }: AdapterContext): readonly string[] {
  if (address.hosts.length > 0) return address.hosts.map((one) => hostAndPort(one, defaultPort))
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port } = environment
  if (host !== '') return [formatAddress(host, Number(port) || defaultPort)]
  const remedy = 'outside a pod, write kubernetes://HOST:PORT?ca=FILE&token-file=FILE'
  throw wrongAddress(address, `it names no API server, and KUBERNETES_SERVICE_HOST is not set; ${remedy}`)
}
