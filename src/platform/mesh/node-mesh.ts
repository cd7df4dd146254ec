/**
 * `openMesh` for Node: joins a peer-to-peer gossip group over WebSocket, with TLS if the process has a certificate.
 */
import { NitroError } from '../../../base/index.ts'
import type { BasicLogger } from '../../../base/index.ts'
import { isLoopback, readEndpoint, wsTransport } from '../../../net/node.ts'
import { openMeshAt } from './mesh.ts'
import type { Mesh } from './mesh.ts'
import { checkMeshOptions, invalid } from './options.ts'
import type { MeshOptions, MeshSettings } from './options.ts'
import { MeshTrust } from './trust.ts'

/**
 * Opens a mesh. Resolves when its port is open, whether or not another member answers: `joined` waits for one. Throws `InvalidArgument`,
 * `AddressInUse`, and `InsecureAddress` for plain text beyond loopback without `insecure`.
 */
export async function openMesh(options: MeshOptions<BasicLogger>): Promise<Mesh> {
  const settings = checkMeshOptions(options)
  const { identity, insecure, ports } = options
  const { scheduler, allowOrigins, listen, join } = settings
  const given = ports?.transport
  const checkAddress =
    identity === undefined && insecure !== true && given === undefined ? beyondLoopback : () => undefined
  const refusal = [...join, ...(listen === undefined ? [] : [listen])]
    .map(checkAddress)
    .find((one) => one !== undefined)
  if (refusal !== undefined) throw refusal
  const trust = identity === undefined ? undefined : await trustOf(identity, settings)
  const encryption = trust?.encryption
  const transport =
    (encryption && given?.encrypted?.(encryption)) ??
    given ??
    wsTransport({ scheduler, logger: settings.logger, insecure, encryption, allowOrigins, linksPages: true })
  return openMeshAt({ transport, checkAddress, isRelayClient: false, trust }, settings)
}

function beyondLoopback(address: string): NitroError | undefined {
  const { host, isSecure } = readEndpoint(address)
  if (isLoopback(host) || isSecure === true) return undefined
  const message =
    `${address} is beyond this machine, and anyone on the way could read and change everything in the mesh: ` +
    'give it an identity, or allow it with insecure on a network you trust'
  return new NitroError('InsecureAddress', message, { details: { address } })
}

async function trustOf(path: string, settings: MeshSettings): Promise<MeshTrust> {
  if (settings.allowOrigins.size > 0)
    throw invalid(
      'web pages have no identities, so allowOrigin does not go with identity: let them connect to the cluster',
    )
  return MeshTrust.open(path, settings)
}
