/**
 * The dispatch table and permission checks of the auth program (users and roles). Its queries also work without its
 * flag, where they report that there are no users.
 */
import type { authMethods } from '../format/command.ts'
import { authFlag, logoutFlag, signedCommandsFlag } from '../format/flags.ts'
import {
  addRole,
  addUser,
  changePassword,
  deleteRole,
  deleteUser,
  disable,
  enable,
  getRole,
  getUser,
  grantPermission,
  grantRole,
  listRoles,
  listUsers,
  logOut,
  requireSignatures,
  revokePermission,
  revokeRole,
  status,
} from '../programs/auth.ts'
import { resetKeys } from '../programs/user-keys.ts'
import { rootOnly } from './permissions.ts'
import { noFlag } from './row.ts'
import type { PermissionCheck, Table } from './row.ts'

/** As in etcd, users may read their own record, even with an old auth revision. */
const maySeeUser: PermissionCheck = (gate, caller, args) => {
  const isSelf = args.latin1() === caller.name && caller.name !== ''
  if (isSelf) gate.login(caller)
  else gate.root(caller)
}

const maySeeRole: PermissionCheck = (gate, caller, args) => {
  const hasRole = gate.auth.users.get(caller.name)?.roles.includes(args.latin1()) === true
  if (hasRole) gate.login(caller)
  else gate.root(caller)
}

export const authTable: Table<typeof authMethods> = {
  commands: {
    enable: { number: 1, flag: authFlag, bft: true, permission: rootOnly, handler: enable },
    disable: { number: 2, flag: authFlag, bft: true, permission: rootOnly, handler: disable },
    userAdd: { number: 3, flag: authFlag, bft: true, permission: rootOnly, handler: addUser },
    userDelete: { number: 4, flag: authFlag, bft: true, permission: rootOnly, handler: deleteUser },
    userChangePassword: { number: 5, flag: authFlag, bft: true, permission: rootOnly, handler: changePassword },
    userGrantRole: { number: 6, flag: authFlag, bft: true, permission: rootOnly, handler: grantRole },
    userRevokeRole: { number: 7, flag: authFlag, bft: true, permission: rootOnly, handler: revokeRole },
    roleAdd: { number: 8, flag: authFlag, bft: true, permission: rootOnly, handler: addRole },
    roleDelete: { number: 9, flag: authFlag, bft: true, permission: rootOnly, handler: deleteRole },
    roleGrantPermission: { number: 10, flag: authFlag, bft: true, permission: rootOnly, handler: grantPermission },
    roleRevokePermission: { number: 11, flag: authFlag, bft: true, permission: rootOnly, handler: revokePermission },
    requireSignatures: {
      number: 12,
      flag: signedCommandsFlag,
      bft: true,
      permission: rootOnly,
      operatorsOnly: true,
      handler: requireSignatures,
    },
    resetKeys: {
      number: 13,
      flag: signedCommandsFlag,
      bft: true,
      permission: rootOnly,
      operatorsOnly: true,
      handler: resetKeys,
    },
    logOut: { number: 14, flag: logoutFlag, bft: true, permission: rootOnly, membersOnly: true, handler: logOut },
  },
  queries: {
    status: { flag: noFlag, bft: true, permission: rootOnly, handler: status },
    userList: { flag: noFlag, bft: true, permission: rootOnly, handler: listUsers },
    roleList: { flag: noFlag, bft: true, permission: rootOnly, handler: listRoles },
    userGet: { flag: noFlag, bft: true, permission: maySeeUser, handler: getUser },
    roleGet: { flag: noFlag, bft: true, permission: maySeeRole, handler: getRole },
  },
}
