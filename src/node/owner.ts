/** The owner's login: whoever can read the data directory of a member owns the cluster. */
import { NitroError, equalBytes } from '../../base/index.ts'
import type { Files } from '../../base/index.ts'
import { linkMessage } from '../../net/index.ts'
import { MemberKeys, readMembership } from '../replica/index.ts'
import { nodeFiles, nodeKeys, readIdentity } from '../storage/index.ts'
import type { OwnerProof } from '../wire/index.ts'

/** A proof for `connect`, and where its member can be reached. */
export interface DirectoryOwner extends OwnerProof {
  /** The member's `host:port`; undefined if the directory does not tell. */
  readonly address: string | undefined
}

/**
 * Reads the proof from a member's data directory. Its server may run meanwhile. Throws `InvalidArgument` if the directory is no member's or
 * has no keys yet, `IdentityLost` if its identity is damaged, and `DirectoryUnusable` if it may not be read.
 */
export async function ownerOf(dataDir: string, files: Files = nodeFiles): Promise<DirectoryOwner> {
  const identity = await readIdentity(files, dataDir)
  const clusterId = identity?.clusterId
  if (identity === undefined) {
    // `nitrostate dev` has an option of the same name, for the directory above those of its members.
    const first = `${dataDir.replace(/\/$/, '')}/n1`
    const isAbove = (await readIdentity(files, first).catch(() => undefined)) !== undefined
    const message = `${dataDir} is not the data directory of a member${isAbove ? `; ${first} is one` : ''}`
    throw new NitroError('InvalidArgument', message)
  }
  if (clusterId === undefined) {
    throw new NitroError(
      'InvalidArgument',
      `${dataDir} belongs to no cluster yet: its members have not found each other`,
    )
  }
  const keys = await MemberKeys.read(files, dataDir)
  if (keys === undefined) {
    const message = `${dataDir} has no keys that can be read: take the data directory of another member`
    throw new NitroError('InvalidArgument', `${message}. A member of version 0.1.0 gets its keys when it is upgraded`)
  }
  const members = (await readMembership(files, dataDir).catch(() => undefined))?.configuration.members ?? []
  const self = members.find((one) => equalBytes(one.incarnation, identity.incarnation))
  return {
    member: identity.name,
    clusterId,
    address: self?.address,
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
}
