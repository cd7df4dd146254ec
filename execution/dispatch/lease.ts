/**
 * The dispatch table and permission checks of the lease program. The machine of release 0.1.0 checks only `revoke`, so
 * the other commands are checked before they are proposed, and in the machine only with flag 18 or a signature.
 */
import type { leaseMethods } from '../format/command.ts'
import { readLeasePage } from '../format/lease-codec.ts'
import { grantLease, keepAlive, listLeases, revokeLease, timeToLive } from '../programs/lease.ts'
import { anyUser, checkedBeforeProposal } from './permissions.ts'
import { noFlag } from './row.ts'
import type { PermissionCheck, Table } from './row.ts'

const mayRevoke: PermissionCheck = (gate, caller, args) => gate.lease(caller, 'write', args.uint())

const mayKeepAlive: PermissionCheck = (gate, caller, args) => {
  gate.user(caller)
  for (let left = args.uint(); left > 0; left--) gate.renewal(caller, args.uint())
}

const mayInspect: PermissionCheck = (gate, caller, args) => {
  gate.user(caller)
  const id = args.uint()
  const withKeys = args.u8() !== 0
  if (withKeys) gate.lease(caller, 'read', id)
}

const mayList: PermissionCheck = (gate, caller, args) =>
  gate.listedLeases(caller, ...readLeasePage(args, gate.hasExpiry))

export const leaseTable: Table<typeof leaseMethods> = {
  commands: {
    grant: {
      number: 1,
      flag: noFlag,
      bft: true,
      permission: checkedBeforeProposal,
      proposalPermission: anyUser,
      handler: grantLease,
    },
    revoke: {
      number: 2,
      flag: noFlag,
      bft: true,
      permission: mayRevoke,
      proposalPermission: anyUser,
      handler: revokeLease,
    },
    keepAlive: {
      number: 3,
      flag: noFlag,
      bft: true,
      permission: checkedBeforeProposal,
      proposalPermission: mayKeepAlive,
      handler: keepAlive,
    },
  },
  queries: {
    timeToLive: { flag: noFlag, bft: true, permission: mayInspect, handler: timeToLive },
    list: { flag: noFlag, bft: true, permission: mayList, handler: listLeases },
  },
}
