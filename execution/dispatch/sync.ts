/**
 * The dispatch table and permission checks of the sync program. A lock, election or semaphore needs the same
 * permissions as the key `namespace/name`.
 */
import { latin1 } from '../../base/index.ts'
import type { syncMethods } from '../format/command.ts'
import { namespacePrefix, resourcePermissionKey } from '../format/permission-key.ts'
import { decodeAcquireArgs, readResource } from '../format/sync-codec.ts'
import { decodeSyncListArgs } from '../format/sync-query-codec.ts'
import { cell, inspect, listSync } from '../programs/sync-queries.ts'
import { acquire, cancel, proclaim, release, set } from '../programs/sync.ts'
import { checkReadPrefix } from './permissions.ts'
import { noFlag } from './row.ts'
import type { PermissionCheck, Table } from './row.ts'

const mayAcquire: PermissionCheck = (gate, caller, args) => {
  const request = decodeAcquireArgs(args)
  gate.key(caller, 'write', resourcePermissionKey(request))
  gate.lease(caller, 'write', request.lease)
}

const mayChange: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'write', resourcePermissionKey(readResource(args)))

const mayRead: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'read', resourcePermissionKey(readResource(args)))

const mayList: PermissionCheck = (gate, caller, args) => {
  const { namespace, prefix = new Uint8Array() } = decodeSyncListArgs(args.rest())
  // Without a namespace, the names of all namespaces are listed, and their keys can begin with anything.
  checkReadPrefix(gate, caller, namespace === undefined ? '' : namespacePrefix(namespace) + latin1(prefix))
}

export const syncTable: Table<typeof syncMethods> = {
  commands: {
    acquire: { number: 1, flag: noFlag, bft: true, permission: mayAcquire, handler: acquire },
    release: { number: 2, flag: noFlag, bft: true, permission: mayChange, handler: release },
    cancel: { number: 3, flag: noFlag, bft: true, permission: mayChange, handler: cancel },
    proclaim: { number: 4, flag: noFlag, bft: true, permission: mayChange, handler: proclaim },
    set: { number: 5, flag: noFlag, bft: true, permission: mayChange, handler: set },
  },
  queries: {
    inspect: { flag: noFlag, bft: true, permission: mayRead, handler: inspect },
    list: { flag: noFlag, bft: true, permission: mayList, handler: listSync },
    cell: { flag: noFlag, bft: true, permission: mayRead, handler: cell },
  },
}
