/** Permission checks shared by the dispatch tables of several built-in programs. */
import { prefixEnd } from '../../base/index.ts'
import type { Gate } from '../auth/gate.ts'
import type { NormalizedCaller } from '../format/principal.ts'
import { firstUserKey } from '../format/reserved.ts'
import type { PermissionCheck } from './row.ts'

export const anyUser: PermissionCheck = (gate, caller) => gate.user(caller)

export const rootOnly: PermissionCheck = (gate, caller) => gate.root(caller)

/** For a command whose arguments begin with the key that it writes. */
export const mayWriteKey: PermissionCheck = (gate, caller, args) => gate.key(caller, 'write', args.latin1())

/**
 * For a command that a member refuses before it can enter the log: in `checkCommand`, in the row's `proposalPermission`, or in the
 * hooks of its program. The machine checks nothing more.
 */
export const checkedBeforeProposal: PermissionCheck = () => undefined

/** Throws unless the caller may read all keys with a prefix. The empty prefix stands for all keys of users. */
export function checkReadPrefix(gate: Gate, caller: NormalizedCaller, prefix: string): void {
  gate.range(caller, 'read', prefix === '' ? firstUserKey : prefix, prefixEnd(prefix))
}
