/**
 * The dispatch table and permission checks of the streams program. Permissions on a stream are checked on a reserved
 * key that contains its name.
 */
import { NitroError, fromLatin1, latin1, prefixEnd } from '../../base/index.ts'
import { displayName } from '../auth/auth.ts'
import type { Gate } from '../auth/gate.ts'
import type { streamMethods } from '../format/command.ts'
import { jobsFlag, protectedGroupsFlag, streamsFlag } from '../format/flags.ts'
import { resourcePermissionKey, streamPermissionKey, streamsPermissionPrefix } from '../format/permission-key.ts'
import type { NormalizedCaller } from '../format/principal.ts'
import { decodeMoveArgs } from '../format/stream-codec.ts'
import type { MoveArgs } from '../format/stream-codec.ts'
import { auditStream, retriedGroup } from '../format/stream-event-codec.ts'
import { decodeBuryArgs } from '../format/stream-set-codec.ts'
import { assignmentOf } from '../programs/consumer-locks.ts'
import { discardLetter, retryLetter } from '../programs/stream-dead-letters.ts'
import {
  jobList,
  jobStatus,
  list,
  read,
  status,
  storesTraces,
  takesSettings,
  waitingKeys,
} from '../programs/stream-queries.ts'
import {
  appendEvents,
  buryEvent,
  moveGroup,
  removeStream,
  retainBacklog,
  rewindGroup,
  setStream,
} from '../programs/streams.ts'
import { failedGroupOf } from '../streams/dead-letters.ts'
import type { Stream } from '../streams/stream.ts'
import type { PermissionCheck, Table } from './row.ts'
import { anyUser } from './permissions.ts'

const mayWrite: PermissionCheck = (gate, caller, args) => {
  const name = args.latin1()
  if (name === auditStream) gate.root(caller)
  else gate.key(caller, 'write', streamPermissionKey(name))
}

const mayMove: PermissionCheck = (gate, caller, args) => checkConsumer(gate, caller, decodeMoveArgs(args, gate.hasJobs))

const mayBury: PermissionCheck = (gate, caller, args) => checkConsumer(gate, caller, decodeBuryArgs(args, gate.hasJobs))

const mayConfigure: PermissionCheck = (gate, caller, args) => {
  const name = args.latin1()
  gate.key(caller, 'read', streamPermissionKey(name))
  if (gate.streams.protectsGroups()) checkGroup(gate, caller, name, args.latin1())
}

export const mayRead: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'read', streamPermissionKey(args.latin1()))

export const mayList: PermissionCheck = (gate, caller, args) => {
  const start = streamsPermissionPrefix(args.latin1())
  gate.range(caller, 'read', start, prefixEnd(start))
}

export const streamsTable: Table<typeof streamMethods> = {
  commands: {
    append: { number: 1, flag: streamsFlag, bft: true, permission: mayWrite, handler: appendEvents },
    move: { number: 2, flag: streamsFlag, bft: true, permission: mayMove, handler: moveGroup },
    bury: { number: 3, flag: streamsFlag, bft: true, permission: mayBury, handler: buryEvent },
    set: { number: 4, flag: streamsFlag, bft: true, permission: mayWrite, handler: setStream },
    remove: { number: 5, flag: streamsFlag, bft: true, permission: mayWrite, handler: removeStream },
    rewind: { number: 6, flag: jobsFlag, bft: true, permission: mayWrite, handler: rewindGroup },
    retainBacklog: { number: 7, flag: jobsFlag, bft: true, permission: mayConfigure, handler: retainBacklog },
    retryLetter: { number: 8, flag: protectedGroupsFlag, bft: true, permission: mayWrite, handler: retryLetter },
    discardLetter: { number: 9, flag: protectedGroupsFlag, bft: true, permission: mayWrite, handler: discardLetter },
  },
  queries: {
    read: { flag: streamsFlag, bft: true, permission: mayRead, handler: read },
    status: { flag: streamsFlag, bft: true, permission: mayRead, handler: status },
    list: { flag: streamsFlag, bft: true, permission: mayList, handler: list },
    jobStatus: { flag: streamsFlag, bft: true, permission: mayRead, handler: jobStatus },
    jobList: { flag: streamsFlag, bft: true, permission: mayList, handler: jobList },
    waitingKeys: { flag: streamsFlag, bft: true, permission: mayRead, handler: waitingKeys },
    storesTraces: { flag: streamsFlag, bft: true, permission: anyUser, handler: storesTraces },
    takesSettings: { flag: streamsFlag, bft: true, permission: anyUser, handler: takesSettings },
  },
}

function checkConsumer(
  gate: Gate,
  caller: NormalizedCaller,
  { stream, group, held }: Pick<MoveArgs, 'stream' | 'group' | 'held'>,
): void {
  gate.key(caller, 'read', streamPermissionKey(latin1(stream)))
  if (held !== undefined) gate.key(caller, 'read', resourcePermissionKey(held))
  if (gate.streams.protectsGroups()) checkGroup(gate, caller, latin1(stream), latin1(group))
}

/** Throws unless a reader of a stream may create or change this group. The handler reports a stream that does not exist. */
function checkGroup(gate: Gate, caller: NormalizedCaller, name: string, group: string): void {
  const stream = gate.streams.find(name)
  if (stream === undefined || mayActFor(gate, caller, stream, group)) return
  const details = { user: displayName(caller.name), access: 'write', key: fromLatin1(streamPermissionKey(name)) }
  throw new NitroError('PermissionDenied', '', { details: { ...details, group: fromLatin1(group) } })
}

/** Writers of a stream may act for all its groups. Readers may create groups, and act for their own. */
function mayActFor(gate: Gate, caller: NormalizedCaller, stream: Stream, name: string): boolean {
  if (gate.mayWrite(caller, streamPermissionKey(stream.name))) return true
  const failed = failedGroupOf(stream)
  if (stream.origin !== undefined && (name === retriedGroup || name === failed)) {
    // These groups settle dead letters, which belong to the group that has failed.
    const origin = gate.streams.find(stream.origin)
    if (origin?.groups.has(failed ?? '') === true) return mayActFor(gate, caller, origin, failed ?? '')
    return gate.mayWrite(caller, streamPermissionKey(stream.origin))
  }
  const group = stream.groups.get(name)
  if (group === undefined) return true
  if (group.owner !== undefined && caller.kind !== 'unsignedRole') return group.owner === caller.name
  // A group from before the flag has no owner yet, and a role owns nothing. Whoever may join its consumers counts as one.
  return gate.mayWrite(caller, resourcePermissionKey(assignmentOf(stream, name)))
}
