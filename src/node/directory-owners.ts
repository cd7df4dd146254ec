/** Finds the members that a `dataDir` stands for: a single node, or replicas without `listen`, which keep their files in `dataDir/PORT`. */
import { NitroError, equalBytes, isNitroError } from '../../base/index.ts'
import { formatAddress, parseAddress } from '../../net/index.ts'
import { absolutePath, nodeFiles } from '../disk/index.ts'
import type { RoutedProof } from '../wire/index.ts'
import { ownerOf } from './owner.ts'
import type { DirectoryOwner } from './owner.ts'

interface LocalMember {
  readonly directory: string
  /** The address at the time of the first reading. */
  readonly endpoint: string | undefined
  owner: DirectoryOwner & RoutedProof
}

/** The members of one cluster under a data directory. */
export interface DirectoryOwners {
  /** The options with which `connect` reaches any of them that runs. */
  readonly login: { readonly endpoints: readonly string[]; readonly owner: RoutedProof }
  /** The proof of the member that a client with these options has reached last, or else of any member. */
  reached(): DirectoryOwner & RoutedProof
}

/** Reads the owner's credentials of all members under `dataDir`. Throws as `ownerOf` does, and `InvalidArgument` for several clusters. */
export async function ownersIn(dataDir: string | undefined): Promise<DirectoryOwners> {
  if (!dataDir)
    throw new NitroError(
      'InvalidArgument',
      `dataDir is ${dataDir === '' ? 'empty' : dataDir}: give the directory of a node`,
    )
  const members = await membersIn(dataDir)
  const [first] = members
  if (members.some(({ owner }) => !equalBytes(owner.clusterId, first.owner.clusterId))) {
    const folders = members.map(({ directory }) => directory).join(', ')
    throw new NitroError('InvalidArgument', `${dataDir} holds members of several clusters: give one of ${folders}`)
  }
  let reached = first
  const proofFor = (name: string): RoutedProof =>
    (reached = [reached, ...members].find(({ owner }) => owner.member === name) ?? reached).owner
  const route = async (address: string): Promise<string> => {
    // A copy of a folder has the address of its original.
    const candidates = members.filter(({ endpoint }) => endpoint === address)
    for (const member of candidates) {
      try {
        const target = await routeTo(member)
        reached = member
        return target
      } catch (error) {
        if (member === candidates.at(-1)) throw error
      }
    }
    return address
  }
  const owner: RoutedProof = {
    ...first.owner,
    proofFor,
    route,
    refusalOf: (other) => proofFor(other.hello.name).refusalOf(other),
  }
  const endpoints = members.flatMap(({ endpoint }) => endpoint ?? [])
  return { login: { endpoints, owner }, reached: () => reached.owner }
}

async function membersIn(dataDir: string): Promise<readonly [LocalMember, ...LocalMember[]]> {
  try {
    return [await memberIn(dataDir)]
  } catch (error) {
    if (!isNitroError(error, 'InvalidArgument')) throw error
    const ports = (await nodeFiles.list(dataDir)).filter((name) => /^\d+$/.test(name)).toSorted()
    const read = await Promise.allSettled(ports.map((port) => memberIn(`${dataDir}/${port}`)))
    const [first, ...others] = read.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    if (first === undefined) throw read.find((one) => one.status === 'rejected')?.reason ?? error
    const unread = ports.filter((_, at) => read[at]?.status === 'rejected')
    return [first, ...others, ...unread.flatMap((port) => futureMember(dataDir, port, first))]
  }
}

/** A replica that has not joined yet may later be the only one that runs. Until its folder can be read, it has the proof of `known`. */
function futureMember(dataDir: string, port: string, known: LocalMember): readonly LocalMember[] {
  if (known.endpoint === undefined || Number(port) > 0xffff) return []
  const endpoint = formatAddress(parseAddress(known.endpoint).host, Number(port))
  return [{ directory: absolutePath(`${dataDir}/${port}`), endpoint, owner: known.owner }]
}

async function memberIn(directory: string): Promise<LocalMember> {
  const owner = await ownerOf(directory)
  return { directory: absolutePath(directory), endpoint: owner.address, owner }
}

/** The directory is read for each connection: a replica that was replaced has other keys, and a node that restarts may have another address. */
async function routeTo(member: LocalMember): Promise<string> {
  member.owner = await ownerOf(member.directory)
  const { address, route } = member.owner
  if (address === undefined)
    throw new NitroError('Unavailable', `${member.directory} does not record its node's address`)
  return route?.(address) ?? address
}
