/**
 * Checks the permissions of commands and queries: those of a built-in program by its table, and those of a user's program by the key
 * that stands for the program. A check decodes the arguments, which the handler then decodes again; this happens only while
 * authentication is enabled.
 *
 * All methods throw `UserEmpty`, `AuthOldRevision` or `PermissionDenied`, and `MalformedFrame` for malformed arguments.
 */
import { ByteReader, latin1 } from '../../base/index.ts'
import { Gate } from '../auth/gate.ts'
import { builtins } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import { programPermissionKey } from '../format/permission-key.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller, NormalizedCaller } from '../format/principal.ts'
import { prices } from '../fuel/prices.ts'
import { builtinCommand, builtinQuery } from '../dispatch/all.ts'
import type { CommandRow } from '../dispatch/row.ts'

export class MachineGate extends Gate {
  /** Throws unless a command may run, at the moment when it is applied. */
  command(entry: Uint8Array, header: CommandHeader): void {
    if (!this.auth.enabled) return
    const caller = callerOf(entry, header)
    if (caller.isOwner) return
    if (this.meter.isOn) this.chargePermissions(caller.name)
    if (header.program === 0) {
      this.key(caller, 'write', programPermissionKey(latin1(entry, header.nameAt, header.nameEnd)))
    } else {
      builtinCommand(header).permission(this, caller, new ByteReader(entry, header.argsAt, header.argsEnd))
    }
  }

  /** A user's permissions are merged anew after each change of users. No price may ask the cache, so each entry pays once. */
  private chargePermissions(name: string): void {
    const { auth, meter } = this
    const work = `${auth.revision} ${name}`
    if (meter.paid.has(work)) return
    meter.paid.add(work)
    for (const role of auth.users.get(name)?.roles ?? [])
      meter.charge(prices.visit + prices.sort * (auth.roles.get(role)?.permissions.length ?? 0))
  }

  /** Throws unless a member may propose a built-in command for this caller. */
  proposal(by: Caller, row: CommandRow, args: ByteReader): void {
    if (this.auth.enabled && by !== 'owner') row.proposalPermission?.(this, knownCaller(by), args)
  }

  /** As {@link proposal}, for a method of the lease program. */
  leaseProposal(by: Caller, method: number, args: ByteReader): void {
    this.proposal(by, builtinCommand({ program: builtins.lease, method }), args)
  }

  /** Throws unless the caller may deploy under this name. A node asks before it spends time on the module. */
  deployment(by: Caller, name: string): void {
    if (this.auth.enabled) this.program(knownCaller(by), name)
  }

  /** Throws unless a query may be answered, on the same state that answers it. */
  query(by: Caller, program: string, method: string, args: Uint8Array): void {
    if (!this.auth.enabled || by === 'owner') return
    const row = builtinQuery(program, method)
    if (row === undefined) this.key(knownCaller(by), 'read', programPermissionKey(program))
    else row.permission(this, knownCaller(by), new ByteReader(args))
  }
}

function callerOf(entry: Uint8Array, { callerAt, callerEnd, authRevision }: CommandHeader): NormalizedCaller {
  if (callerAt < 0) return { isOwner: false, name: '', authRevision: 0 }
  return { isOwner: callerAt === callerEnd, name: latin1(entry, callerAt, callerEnd), authRevision }
}
