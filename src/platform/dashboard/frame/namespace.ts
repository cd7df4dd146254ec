/** Finds the namespace that the address names, and the namespaces among which the user can choose. */
import { isServiceName } from '../../../../base/index.ts'
import type { Client } from '../../../client/web.ts'
import { namespacesPrefix } from '../../runner/codec.ts'
import { useFollow, usePoll } from '../components/live.ts'
import { useRoute } from '../components/route.ts'
import { namespacesFor } from '../data/namespaces.ts'
import type { Rights } from '../session/rights.ts'
import { readUsedNamespaces } from './used-namespaces.ts'

export interface NamespaceChoice {
  /** The one that an address without a namespace means for this user. */
  readonly first: string
  /** The one that the address names, or else `first`. */
  readonly named: string
  /** Whether that one does not exist, or is hidden from the user. */
  readonly isMissing: boolean
  readonly all: readonly string[]
}

const namespacesEveryMs = 30_000

/** `home` is the gateway's namespace. */
export function useNamespaceChoice(client: Client, rights: Rights, home: string): NamespaceChoice {
  const { isRoot, may } = rights
  const added = useFollow(client.store, may('read', { prefix: namespacesPrefix }) ? namespacesPrefix : undefined).value
  const used = usePoll(
    async (signal) => (isRoot ? readUsedNamespaces(client, '', signal) : []),
    [client, isRoot],
    namespacesEveryMs,
  ).value
  const listed = namespacesFor(rights, home, [...(added?.keys() ?? []), ...(used ?? [])])
  const [first = home] = listed
  const named = useRoute().query.get('namespace') || first
  const isListed = listed.includes(named)
  // The list can be half a minute old, so it does not prove that a namespace is missing.
  const isSought = isRoot && !isListed && isServiceName(`${named}/any`)
  const found = usePoll(
    async (signal) => (isSought ? readUsedNamespaces(client, `${named}/`, signal) : undefined),
    [client, named, isSought],
  ).value
  const isMissing = !isListed && (!isSought || found?.length === 0)
  return { first, named, isMissing, all: isListed ? listed : [...listed, named] }
}
