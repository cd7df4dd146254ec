/**
 * Entry point of `nitrostate/mesh` in browsers. Bundlers choose it instead of `index.ts` through the export condition
 * `browser`.
 */
import type { BasicLogger } from '../../../base/index.ts'
import { webTransport } from '../../../net/index.ts'
import { openMeshAt } from './mesh.ts'
import type { Mesh } from './mesh.ts'
import { checkMeshOptions, invalid } from './options.ts'
import type { MeshOptions } from './options.ts'

export { defineGossip } from './common-exports.ts'
// oxfmt-ignore
export type {
  GossipContext, GossipProtocol, Mesh, MeshMember, MeshOptions, MeshPorts, Presence, PresenceChange,
} from './common-exports.ts'

/**
 * Connects a web page as a relay client of the members in `join`, which must list its origin in `allowOrigin`. Resolves
 * at once: `joined` waits for a link. Throws `InvalidArgument`.
 */
export async function openMesh(options: MeshOptions<BasicLogger>): Promise<Mesh> {
  const settings = checkMeshOptions(options)
  if (options.listen !== undefined || options.identity !== undefined)
    throw invalid(
      'a web page can neither listen nor have an identity: join a member that has its origin in allowOrigin',
    )
  const transport = options.ports?.transport ?? webTransport({ scheduler: settings.scheduler })
  return openMeshAt({ transport, isRelayClient: true }, settings)
}
