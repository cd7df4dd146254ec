/**
 * The dispatch table and permission checks of the streams program. Permissions on a stream are checked on a reserved
 * key that contains its name.
 */
import { latin1, prefixEnd } from '../../base/index.ts'
import type { Gate } from '../auth/gate.ts'
import type { streamMethods } from '../format/command.ts'
import { jobsFlag, streamsFlag } from '../format/flags.ts'
import { resourcePermissionKey, streamPermissionKey, streamsPermissionPrefix } from '../format/permission-key.ts'
import type { NormalizedCaller } from '../format/principal.ts'
import { decodeMoveArgs } from '../format/stream-codec.ts'
import type { MoveArgs } from '../format/stream-codec.ts'
import { auditStream } from '../format/stream-event-codec.ts'
import { decodeBuryArgs } from '../format/stream-set-codec.ts'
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
import type { PermissionCheck, Table } from './row.ts'
import { anyUser } from './permissions.ts'

const mayWrite: PermissionCheck = (gate, caller, args) => {
  const name = args.latin1()
  if (name === auditStream) gate.root(caller)
  else gate.key(caller, 'write', streamPermissionKey(name))
}

const mayMove: PermissionCheck = (gate, caller, args) => checkConsumer(gate, caller, decodeMoveArgs(args, gate.hasJobs))

const mayBury: PermissionCheck = (gate, caller, args) => checkConsumer(gate, caller, decodeBuryArgs(args, gate.hasJobs))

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
    retainBacklog: { number: 7, flag: jobsFlag, bft: true, permission: mayRead, handler: retainBacklog },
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

/** Read permission on a stream is enough to move the offsets of its groups. */
function checkConsumer(
  gate: Gate,
  caller: NormalizedCaller,
  { stream, held }: Pick<MoveArgs, 'stream' | 'held'>,
): void {
  gate.key(caller, 'read', streamPermissionKey(latin1(stream)))
  if (held !== undefined) gate.key(caller, 'read', resourcePermissionKey(held))
}
