/** Applies a signed change to the member table of a BFT cluster, and refuses changes that would make it unsafe. */
import { NitroError, equalBytes, faultyOf } from '../../base/index.ts'
import { isMemberName, memberByName, removedMax, wasRemoved } from './member-table.ts'
import type { Configuration, Member } from './member-table.ts'
import { membersMax } from './signed-change.ts'
import type { Change } from './signed-change.ts'

/** The member table after a change. Throws `MemberUnknown`, `MemberExists`, `InvalidArgument`, `UnsafeMembershipChange`. */
export function tableAfter(before: Configuration, change: Change): Configuration {
  const { joining, leaving, moving = [] } = change
  const unknown = [...leaving, ...moving.map(({ name }) => name)].find(
    (name) => memberByName(before, name) === undefined,
  )
  if (unknown !== undefined) throw new NitroError('MemberUnknown', `no member is called ${unknown}`)
  const staying = before.members
    .filter(({ name }) => !leaving.includes(name))
    .map((one) => ({ ...one, address: moving.find(({ name }) => name === one.name)?.address ?? one.address }))
  const joined = joining.map((one, at): Member => ({ ...one, id: before.nextId + at, target: 'voter' }))
  const members = [...staying, ...joined]
  for (const one of joined) checkNew(before, members, one)
  if (change.version !== 2 || joining.length + leaving.length > 0)
    checkSize(before.members.length, staying.length, members.length)
  const gone = before.members.filter(({ name }) => leaving.includes(name)).map(({ incarnation }) => incarnation)
  return {
    ...before,
    members,
    nextId: before.nextId + joined.length,
    removed: [...before.removed, ...gone].slice(-removedMax),
    confState: { ...before.confState, voters: members.map(({ id }) => id) },
  }
}

/** Throws `InvalidArgument` if a change has given a member the address of another. `after` is the table after the change. */
export function checkAddresses(after: Configuration, { joining, moving = [] }: Change): void {
  for (const { name, address } of [...moving, ...joining]) {
    const other = after.members.find((one) => one.address === address && one.name !== name)
    if (other !== undefined)
      throw new NitroError('InvalidArgument', `${other.name} has the address ${address}`, { details: { name } })
  }
}

function checkNew(before: Configuration, members: readonly Member[], one: Member): void {
  const { incarnation, name } = one
  const fail = (code: 'MemberExists' | 'InvalidArgument', why: string): never => {
    throw new NitroError(code, why, { details: { name } })
  }
  if (!isMemberName(name)) fail('InvalidArgument', `${JSON.stringify(name)} is not a name for a member`)
  if (wasRemoved(before, incarnation))
    fail('InvalidArgument', `${name} was removed, and comes back only with an empty data directory`)
  for (const other of members) {
    if (other === one) continue
    if (other.name === name) fail('MemberExists', `a member called ${name} exists; "member replace" exchanges it`)
  }
  // The operator may sign a change again after a lost response. That must not replace a member with itself.
  const known = [...before.members, ...members].find(
    (other) => other !== one && equalBytes(other.incarnation, incarnation),
  )
  if (known !== undefined) fail('MemberExists', `${name} is a member called ${known.name}`)
}

/**
 * Validates the cluster's new size. More than 2f of the old members must stay: f may be Byzantine and f may lag, and at
 * least one honest member must have all acknowledged writes.
 */
function checkSize(before: number, staying: number, after: number): void {
  const why =
    after === 0 || after === 2 || after === 3
      ? `${after} members can't tolerate a Byzantine member: BFT needs four, or one for trying. Add others first, several in one change if need be`
      : after > membersMax
        ? `${after} members are more than ${membersMax}`
        : staying <= 2 * faultyOf(before)
          ? `of ${before} members, only ${staying} would stay. Exchange them one after the other`
          : undefined
  if (why !== undefined) throw new NitroError('UnsafeMembershipChange', why, { details: { members: after } })
}
