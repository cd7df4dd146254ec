/**
 * Checks the permissions of commands and queries: those of a built-in program by its table, and those of a user's program by the key
 * that stands for the program. A check decodes the arguments, which the handler then decodes again; this happens only while
 * authentication is enabled.
 *
 * All methods throw `UserEmpty`, `AuthOldRevision` or `PermissionDenied`, and `MalformedFrame` for malformed arguments.
 *
 * While signatures are required, an unsigned command must be allowed twice: to its caller, and to the role that such
 * commands keep. Otherwise it gets `SignatureRequired`.
 */
import { ByteReader, NitroError, isNitroError, latin1 } from '../../base/index.ts'
import { displayName } from '../auth/auth.ts'
import { Gate } from '../auth/gate.ts'
import { builtins, streamMethods } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import { programPermissionKey } from '../format/permission-key.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller, NormalizedCaller } from '../format/principal.ts'
import { prices } from '../fuel/prices.ts'
import { builtinCommand, builtinQuery } from '../dispatch/all.ts'
import type { CommandRow } from '../dispatch/row.ts'
import { isAuditRecord, sendersOf } from '../dispatch/senders.ts'
import type { LeaseRights } from '../leases/leases.ts'
import type { FrameSigner } from '../signed/sender.ts'

const unsigned: NormalizedCaller = { isOwner: false, name: '', authRevision: 0, kind: 'unsignedRole' }

export class MachineGate extends Gate implements LeaseRights {
  /** Whose rights over leases the running command has; undefined for all rights. */
  private acting: NormalizedCaller | undefined
  newOwner = ''

  /** Throws unless a command may run, at the moment when it is applied. */
  command(entry: Uint8Array, header: CommandHeader, signer: FrameSigner | undefined): void {
    const { auth } = this
    this.newOwner = signer?.name ?? ''
    this.acting = undefined
    this.streams.user = undefined
    if (!auth.enabled) return
    if (signer !== undefined) {
      this.streams.user = signer.name
      // A signature proves the user anew, so it does not age as a login does.
      this.acting = { isOwner: false, name: signer.name, authRevision: auth.revision, kind: 'signer' }
      if (header.program === 0 || builtinCommand(header).needsNoKey !== true) this.check(this.acting, entry, header)
      return
    }
    const caller = callerOf(entry, header)
    this.streams.user = caller.name
    this.acting = auth.unsignedRole === undefined ? caller : unsigned
    if (auth.unsignedRole !== undefined) this.checkUnsigned(caller, entry, header, auth.unsignedRole)
    if (!caller.isOwner) this.check(caller, entry, header)
  }

  mayEnd(owner: string): boolean {
    const { acting } = this
    return owner === '' || acting === undefined || acting.name === owner || this.isRoot(acting)
  }

  /** A member can grant a lease under any free id, and choose how long it lasts. So a signer must not rely on it. */
  mayUse(owner: string): boolean {
    if (owner !== '') return this.mayEnd(owner)
    return this.acting?.kind !== 'signer' || this.auth.unsignedRole === undefined
  }

  get isRestricted(): boolean {
    return this.acting === unsigned
  }

  private check(caller: NormalizedCaller, entry: Uint8Array, header: CommandHeader): void {
    if (this.meter.isOn) this.chargePermissions(caller)
    if (header.program === 0) return this.call(caller, entry, header)
    const row = builtinCommand(header)
    row.permission(this, caller, argsOf(entry, header))
    if (row.proposalPermission === undefined || (caller.kind === undefined && !this.state.hasAccessFlag())) return
    // The member that proposed the command may lag. Changes of other users must not delay the renewal of a lease.
    this.login(caller)
    row.proposalPermission(this, { ...caller, authRevision: this.auth.revision }, argsOf(entry, header))
  }

  private call(caller: NormalizedCaller, command: Uint8Array, { nameAt, nameEnd }: CommandHeader): void {
    this.key(caller, 'write', programPermissionKey(latin1(command, nameAt, nameEnd)))
  }

  private checkUnsigned(caller: NormalizedCaller, entry: Uint8Array, header: CommandHeader, role: string): void {
    const senders = sendersOf(header)
    if (senders === 'member' || senders === 'anybody') return
    const isAppend = header.program === builtins.streams && header.method === streamMethods.append
    if (isAppend && caller.isOwner && isAuditRecord(argsOf(entry, header))) return
    if (senders === 'signer' || role === '') throw new NitroError('SignatureRequired', '')
    try {
      this.check(unsigned, entry, header)
    } catch (thrown) {
      if (!isNitroError(thrown, 'PermissionDenied') && !isNitroError(thrown, 'UserEmpty')) throw thrown
      throw new NitroError('SignatureRequired', '', { details: { role: displayName(role) } })
    }
  }

  /** Permissions are merged anew after each change of users. No price may ask the cache, so each entry pays once. */
  private chargePermissions({ kind, name }: NormalizedCaller): void {
    const { auth, meter } = this
    const isRole = kind === 'unsignedRole'
    const work = isRole ? `${auth.revision}` : `${auth.revision} ${name}`
    if (meter.paid.has(work)) return
    meter.paid.add(work)
    for (const role of isRole ? [auth.unsignedRole ?? ''] : (auth.users.get(name)?.roles ?? []))
      meter.charge(prices.visit + prices.sort * (auth.roles.get(role)?.permissions.length ?? 0))
  }

  /** Throws unless the signer of a command, or else its caller, has the permission now. It may be asked between commands. @internal */
  permission(command: Uint8Array, header: CommandHeader, signer?: string): void {
    const { isOwner, name } = signer === undefined ? callerOf(command, header) : { isOwner: false, name: signer }
    if (!this.auth.enabled || isOwner) return
    const caller = { isOwner, name, authRevision: this.auth.revision }
    if (header.program === 0) this.call(caller, command, header)
    else builtinCommand(header).permission(this, caller, argsOf(command, header))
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

function argsOf(entry: Uint8Array, { argsAt, argsEnd }: CommandHeader): ByteReader {
  return new ByteReader(entry, argsAt, argsEnd)
}
