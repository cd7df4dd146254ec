/** The public `openNode`, which chooses the thread that a node runs on. */
import type { Program } from '../../execution/index.ts'
import { NitroError, loadOnDemand, runtimeRefusal, untraced } from '../../base/index.ts'
import type { BasicLogger } from '../../base/index.ts'
import { openLocalNode } from './node.ts'
import type { Node } from './node.ts'
import { copyOptions } from './options.ts'
import type { NodeOptions, ThreadNodeOptions } from './options.ts'

/**
 * Opens a node in a worker thread. `programs` names a module whose default export is the list of programs; write
 * `openNode<typeof programs>` with that export for typed calls. Throws the same errors as without `thread`, and
 * `Unavailable` if the thread cannot be started.
 */
export function openNode<const List extends readonly Program[] = readonly []>(
  options: ThreadNodeOptions<BasicLogger>,
): Promise<Node<List>>
/**
 * Opens a node: in memory without options, durable with `dataDir`, a cluster member with `discover`, `peers` or `join`. Resolves when
 * its port is open and its data is read; `ready()` resolves when the node can serve requests. Throws `InvalidArgument`, `AddressInUse`,
 * `InsecureAddress`, `IdentityLost`, `LogDamaged`, `DirectoryUnusable`, `DirectoryLocked`, `DiskFull`.
 */
export function openNode<const List extends readonly Program[] = readonly []>(
  options?: NodeOptions<List, BasicLogger>,
): Promise<Node<List>>
export function openNode(
  given?: NodeOptions<readonly Program[], BasicLogger> | ThreadNodeOptions<BasicLogger>,
): Promise<Node> {
  const refusal = runtimeRefusal()
  if (refusal !== undefined) return Promise.reject(refusal)
  // The logger gets its `child` where the ports are made.
  const options = given && copyOptions(given as NodeOptions | ThreadNodeOptions)
  // An unset variable must not turn a durable node into one that forgets everything.
  if (options && 'dataDir' in Object(options) && (options.dataDir ?? '') === '') {
    const message = `dataDir is ${options.dataDir === '' ? 'empty' : options.dataDir}: give a directory, or leave the option out for a node in memory`
    return Promise.reject(new NitroError('InvalidArgument', message, { details: { option: 'dataDir' } }))
  }
  if (options?.thread !== true) return untraced(() => openLocalNode(options))
  return loadOnDemand('threads', () => import('./thread/thread-node.ts')).then(({ openThreadNode }) =>
    untraced(() => openThreadNode(options)),
  )
}
