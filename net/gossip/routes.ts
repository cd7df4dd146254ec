/**
 * Computes shortest routes through a gossip mesh from the links listed in the member records. A member that stays
 * unreachable becomes a suspect, because no reachable member probes it.
 */
import type { Members } from './members.ts'

/** The records of both ends of a new link may be in flight for this long. */
const graceTicks = 4

/** Maps each reachable member to its predecessor on a shortest route. */
type Tree = ReadonlyMap<string, string>

export class Routes {
  private readonly members: Members
  private known: { readonly tree: Tree; readonly changes: number } | undefined
  /** For each unreachable member, the number of ticks that it has been unreachable. */
  private cutOff = new Map<string, number>()

  constructor(members: Members) {
    this.members = members
  }

  /** Breadth-first search. Routes do not pass through suspects, and a link is used only if both ends list it. */
  private treeFrom(root: string, without?: string): Tree {
    const { living, suspicions } = this.members
    const tree = new Map([[root, root]])
    for (const id of tree.keys()) {
      if (id !== root && suspicions.has(id)) continue
      for (const next of living.get(id)?.links ?? []) {
        if (next !== without && !tree.has(next) && living.get(next)?.links.includes(id) === true) tree.set(next, id)
      }
    }
    return tree
  }

  private get tree(): Tree {
    const { changes, own } = this.members
    if (this.known?.changes !== changes) this.known = { tree: this.treeFrom(own.id), changes }
    return this.known.tree
  }

  reaches(id: string): boolean {
    return this.tree.has(id)
  }

  /** Returns the route from this member to `id`, including both, or an empty list if there is none. */
  to(id: string): string[] {
    return pathToRoot(this.tree, id).reverse()
  }

  /** Returns indirect routes to a neighbour, each through a different first hop, shortest first. */
  detours(id: string): string[][] {
    const { own } = this.members
    const tree = this.treeFrom(id, own.id)
    const first = own.links.filter((one) => one !== id && tree.has(one))
    return first.map((one) => [own.id].concat(pathToRoot(tree, one))).sort((a, b) => a.length - b.length)
  }

  tick(): void {
    const { tree, members, cutOff: before } = this
    if (tree.size === members.living.size && before.size === 0) return
    this.cutOff = new Map()
    for (const id of members.living.keys()) {
      if (tree.has(id) || members.suspicions.has(id)) continue
      const ticks = (before.get(id) ?? 0) + 1
      if (ticks > graceTicks) members.raiseSuspicion(id)
      else this.cutOff.set(id, ticks)
    }
  }
}

/** Returns the path from a member to the root of the tree. */
function pathToRoot(tree: Tree, id: string): string[] {
  if (!tree.has(id)) return []
  const way = [id]
  for (let at = id; tree.get(at) !== at; way.push(at)) at = tree.get(at) as string
  return way
}
