/** The dispatch table and permission checks of the trust program (certificate authority and invites). */
import { latin1, utf8 } from '../../base/index.ts'
import { mayRunnerInvite, runner } from '../auth/runner-invites.ts'
import type { trustMethods } from '../format/command.ts'
import { deviceRevocationFlag, rotationFlag, signedCommandsFlag, trustFlag } from '../format/flags.ts'
import { inviteArgsOf, trustFields } from '../format/trust-codec.ts'
import {
  admit,
  found,
  invite,
  recordIssued,
  recordRenewed,
  retireAuthority,
  revoke,
  rotate,
  seal,
  setAccount,
  setRequired,
  switchAuthority,
  touchDevice,
} from '../programs/trust.ts'
import { listDevices, revokeDevice } from '../programs/user-devices.ts'
import { addKey, allowAuthority, listInvites, redeem, removeKey, review } from '../programs/user-keys.ts'
import { anyUser, rootOnly } from './permissions.ts'
import type { PermissionCheck, Table } from './row.ts'

/** Root may invite anybody, and a runner the services that it starts. */
const mayInvite: PermissionCheck = (gate, caller, args) => {
  if (caller.name === runner && mayRunnerInvite(gate.auth, inviteArgsOf(trustFields(args.rest())))) gate.user(caller)
  else gate.root(caller)
}

/** Users may give up their own keys. Only root adds one, or a token that expires could become a key that does not. */
const mayRemoveKey: PermissionCheck = (gate, caller, args) => {
  if (latin1(utf8(trustFields(args.rest()).text('user'))) === caller.name) gate.user(caller)
  else gate.root(caller)
}

const signing = { flag: signedCommandsFlag, bft: true } as const
const singleDevices = { flag: deviceRevocationFlag, bft: true, permission: rootOnly } as const
const rotationStep = { flag: rotationFlag, bft: true, permission: rootOnly, membersOnly: true } as const

export const trustTable: Table<typeof trustMethods> = {
  commands: {
    found: { number: 1, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: found },
    seal: { number: 2, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: seal },
    invite: { number: 3, flag: trustFlag, bft: true, permission: mayInvite, handler: invite },
    admit: { number: 4, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: admit },
    issued: { number: 5, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: recordIssued },
    revoke: { number: 6, flag: trustFlag, bft: true, permission: rootOnly, handler: revoke },
    require: { number: 7, flag: trustFlag, bft: true, permission: rootOnly, handler: setRequired },
    device: { number: 8, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: touchDevice },
    account: { number: 9, flag: trustFlag, bft: true, permission: rootOnly, membersOnly: true, handler: setAccount },
    rotate: { number: 10, ...rotationStep, handler: rotate },
    renewed: { number: 11, ...rotationStep, handler: recordRenewed },
    switch: { number: 12, ...rotationStep, handler: switchAuthority },
    retire: { number: 13, ...rotationStep, handler: retireAuthority },
    addKey: { number: 14, ...signing, permission: rootOnly, handler: addKey },
    removeKey: { number: 15, ...signing, permission: mayRemoveKey, handler: removeKey },
    redeem: { number: 16, ...signing, permission: anyUser, needsNoKey: true, handler: redeem },
    allowAuthority: { number: 17, ...signing, permission: rootOnly, handler: allowAuthority },
    revokeDevice: { number: 18, ...singleDevices, handler: revokeDevice },
  },
  queries: {
    invites: { ...signing, permission: rootOnly, handler: listInvites },
    review: { ...signing, permission: rootOnly, handler: review },
    devices: { ...singleDevices, handler: listDevices },
  },
}
