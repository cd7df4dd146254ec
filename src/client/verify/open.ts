/** Finds the key and the cluster id of a client with the option `verify`, and makes its verifier. */
import { NitroError, capabilities, equalBytes, hex } from '../../../base/index.ts'
import { Connector } from '../connector.ts'
import { enrol, signerOf } from '../login/signer-of.ts'
import type { Signer } from '../login/signer.ts'
import type { ClientSettings } from '../options.ts'
import type { Verification } from '../platform.ts'
import { onRaft } from './member-links.ts'
import { Verifier } from './verifier.ts'
import type { VerifierPorts } from './verifier.ts'

export function verificationWith(ports: VerifierPorts): Verification {
  return {
    enrol,
    async open(settings, platform) {
      settings.signal?.throwIfAborted()
      const signer = await signerOf(settings, platform)
      const clusterId = signer && clusterIdOf(settings, signer)
      if (signer === undefined || clusterId === undefined) throw await withoutClusterId(settings)
      return new Verifier(withoutInvite(settings), { ...ports, signer, clusterId })
    },
  }
}

/** Throws `WrongCluster` if the option and the signer differ. */
function clusterIdOf({ verify }: ClientSettings, { clusterId: stored }: Signer): Uint8Array | undefined {
  const given = verify?.clusterId
  if (given === undefined || stored === undefined || equalBytes(given, stored)) return given ?? stored
  const message = `verify.clusterId is ${hex(given)}, but the key belongs to the cluster ${hex(stored)}`
  throw new NitroError('WrongCluster', message)
}

/** The error for a key that was stored without a cluster id. A node is asked only to choose the better advice. */
async function withoutClusterId(settings: ClientSettings): Promise<NitroError> {
  const connector = new Connector(settings, { up: () => undefined, roundFailed: () => undefined })
  await connector.dial()
  const hello = connector.current?.session.remote
  await connector.close()
  if (hello !== undefined && hello.capabilities?.includes(capabilities.bft) !== true) return onRaft()
  if (settings.identity !== undefined && settings.verify?.signer === undefined) {
    const message =
      'verify needs an identity with a signing key: "nitrostate login --add-key" adds one, or use a new invite'
    return new NitroError('InvalidArgument', message)
  }
  const message =
    'verify must know the cluster, and the key was stored without its id: give verify: { clusterId }, ' +
    'which an operator reads in "nitrostate status -o json", or use a new invite'
  return new NitroError('InvalidArgument', message)
}

/** A login sends its invite to a member that says that it does not know the device. That member could then redeem it. */
function withoutInvite(settings: ClientSettings): ClientSettings {
  const { credentials } = settings
  if (credentials === undefined || !('device' in credentials)) return settings
  return { ...settings, credentials: { device: { ...credentials.device, invite: undefined } } }
}
