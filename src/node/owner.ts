/**
 * Builds the credentials for an owner login from a member's data directory. Anyone who can read that directory has full
 * access to the cluster.
 */
import { NitroError, equalBytes, noAddress } from '../../base/index.ts'
import type { Files } from '../../base/index.ts'
import { linkMessage } from '../../net/index.ts'
import type { Route } from '../../net/index.ts'
import { MemberKeys, readMembership } from '../replica/index.ts'
import { absolutePath, nodeFiles, nodeKeys, readIdentity } from '../disk/index.ts'
import type { OwnerProof, RoutedProof } from '../wire/index.ts'
import { findSocket } from './socket/find-socket.ts'
import { readSocketFile } from './socket/socket-file.ts'

/** A proof for `connect`, and where its member can be reached. */
export interface DirectoryOwner extends OwnerProof {
  /**
   * The member's `host:port`; undefined if the data directory does not record it. For a node without `listen` it is `local:0`,
   * an endpoint that `connect` reaches only with this proof, through the node's socket.
   */
  readonly address: string | undefined
}

/**
 * Reads the owner's credentials from a member's data directory, even while its server is running. Throws
 * `InvalidArgument` if the directory belongs to no member or has no keys yet, `IdentityLost` if its identity is
 * damaged, and `DirectoryUnusable` if it is not readable.
 */
export async function ownerOf(dataDir: string, files: Files = nodeFiles): Promise<DirectoryOwner> {
  const identity = await readIdentity(files, dataDir)
  const clusterId = identity?.clusterId
  if (identity === undefined) {
    const inner = await memberDirectoryIn(dataDir, files)
    const message = `${dataDir} is not the data directory of a member${inner === undefined ? '' : `; ${inner} is one`}`
    throw new NitroError('InvalidArgument', message)
  }
  if (clusterId === undefined) {
    throw new NitroError(
      'InvalidArgument',
      `${dataDir} belongs to no cluster yet: it is still loading a backup, or its members have not found each other, or disagree. The server's log says which`,
    )
  }
  const keys = await MemberKeys.read(files, dataDir)
  if (keys === undefined) {
    const message = `${dataDir} has no keys that can be read: take the data directory of another member`
    throw new NitroError('InvalidArgument', `${message}. A member of version 0.1.0 gets its keys when it is upgraded`)
  }
  const members = (await readMembership(files, dataDir).catch(() => undefined))?.configuration.members ?? []
  const self = members.find((one) => equalBytes(one.incarnation, identity.incarnation))
  const isReal = files === nodeFiles
  const address = self?.address ?? (isReal && readSocketFile(dataDir) !== undefined ? noAddress : undefined)
  const owner: DirectoryOwner & RoutedProof = {
    member: identity.name,
    clusterId,
    address,
    route: isReal ? routeTo(absolutePath(dataDir), address) : undefined,
    sign: (message) => keys.pair.sign(message),
    refusalOf(other) {
      const { name, signature, clusterId: theirs } = other.hello
      if (other.security === undefined) return undefined
      const known = name === identity.name ? keys.pair.publicKeys : members.find((one) => one.name === name)?.keys
      if (known !== undefined && signature !== undefined && nodeKeys.verify(known, linkMessage(other), signature)) {
        return undefined
      }
      return theirs.length === 0 || equalBytes(theirs, clusterId)
        ? new NitroError('CertificateInvalid', `${name} does not prove that it is a member of the cluster`)
        : new NitroError('WrongCluster', `${name} belongs to another cluster than this data directory`)
    },
  }
  return owner
}

/** The socket is looked up for each connection, because a node that restarts makes another one. */
function routeTo(dataDir: string, own: string | undefined): Route {
  return async (address) => {
    if (address !== own) return address
    // A node keeps its recorded address when it is opened without `listen` later.
    return own === noAddress ? findSocket(dataDir) : findSocket(dataDir).catch(() => address)
  }
}

const searchedEntriesMax = 32

/** Members on one machine often have their directories side by side, and users may pass the parent by mistake. */
async function memberDirectoryIn(parent: string, files: Files): Promise<string | undefined> {
  const names = await files.list(parent).catch((): string[] => [])
  for (const name of names.sort().slice(0, searchedEntriesMax)) {
    const path = `${parent.replace(/\/$/, '')}/${name}`
    if ((await readIdentity(files, path).catch(() => undefined)) !== undefined) return path
  }
  return undefined
}
