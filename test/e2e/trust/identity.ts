/** Obtains a client identity from an invite, for the TLS tests. */
import { Identity, enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'

/** Uses an invite, as a service does when it starts. */
export async function identityBy(invite: string): Promise<Identity> {
  const content = await enter(decodeInvite(invite), nodeCertificates)
  return new Identity(content, { certificates: nodeCertificates, wallMs: () => Date.now() })
}
