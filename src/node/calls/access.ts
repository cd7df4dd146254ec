/**
 * Decides from the row of a control call whether its caller may make it. Every call passes here before its handler.
 *
 * The caller's credential must be valid, and its user must have the privilege. This member's own state is asked first,
 * so that a refusal needs no majority. Unless the row leaves it at that, the member that carries the call out asks again
 * after a read barrier.
 */
import { Fields, NitroError, isNitroError } from '../../../base/index.ts'
import type { Caller } from '../../../execution/index.ts'
import { memberById } from '../../replica/index.ts'
import type { CallParams, CallRow, CallValue } from '../../wire/index.ts'
import type { OwnerCredential } from '../auth/credentials.ts'
import { readOnly } from '../auth/proxied-pages.ts'
import type { ProxiedPage } from '../auth/proxied-pages.ts'
import type { CallParts, ControlCall } from './call.ts'

const leaderBarrierMs = 5_000

/** All methods throw `UserEmpty`, `InvalidAuthToken`, `AuthOldRevision`, `PermissionDenied`, and the errors of certificates. */
export class CallAccess {
  /** Whether there is nothing to check: the call needs no login, or comes from the owner of this very member. */
  readonly isFree: boolean
  private readonly row: CallRow
  private readonly call: ControlCall
  private readonly parts: CallParts
  /** The proof behind the token of an owner's stream. No other call takes such a token. */
  private owner: OwnerCredential | undefined

  constructor(row: CallRow, call: ControlCall, parts: CallParts) {
    this.row = row
    this.call = call
    this.parts = parts
    const login = call.connection?.login
    if (login?.passed !== undefined) checkPage(row, login.passed)
    this.isFree = row.checkedBy === 'handler' || (call.caller === 'owner' && login?.owns !== 'another member')
  }

  /** Checks the call on its arrival. */
  async check(): Promise<void> {
    const { checkedBy, onLeader } = this.row
    const { replica } = this.parts
    if (replica.group?.applier.joiningRefusal !== undefined) await this.catchUp()
    this.decide()
    if (checkedBy !== 'cluster' || onLeader) return
    if (replica.group === undefined) throw replica.noGroupError()
    await this.catchUp()
    this.decide()
  }

  /**
   * Checks a call for the leader before each attempt to run or forward it. Returns its user for the leader, or undefined
   * if it is that of an owner or a member.
   */
  async confirm(isLeader: boolean): Promise<CallValue> {
    if (this.isFree) return undefined
    const { auth } = this.parts
    // The leader cannot check an owner.
    const isLastCheck = isLeader || this.call.caller === 'owner'
    const isUrgent = this.row.isUrgent === true && !auth.enabled
    if (isLastCheck && !isUrgent) await this.catchUpWithLeader()
    this.checkSender()
    const caller = this.decide()
    return caller === 'owner' ? undefined : { ...caller }
  }

  /** Returns a check for each chunk of a stream, which goes on when its credential merely expires. */
  forChunks(): () => void {
    if (this.isFree) return () => undefined
    const caller = this.decide()
    return () => {
      const ended = this.call.connection?.login.ended ?? this.owner?.ended()
      if (ended !== undefined) throw ended
      if (caller !== 'owner') this.parts.auth.require(this.row.privilege, caller)
    }
  }

  /** Gives up early enough for the caller to learn that nothing was done. */
  private async catchUpWithLeader(): Promise<void> {
    const { signal, timeoutMs = Infinity } = this.call.options
    try {
      await this.parts.auth.catchUp({ signal, timeoutMs: Math.min(Math.ceil(timeoutMs / 2), leaderBarrierMs) })
    } catch (error) {
      if (!isNitroError(error, 'Timeout')) throw error
      throw new NitroError('NotLeader', 'no leader is confirmed: is a majority of members up?')
    }
  }

  /** A member that has been removed may forward its owner's calls before it learns of that. */
  private checkSender(): void {
    const { byMember } = this.call.params
    if (typeof byMember !== 'number' || memberById(this.parts.admin.group.configuration, byMember) !== undefined) return
    throw new NitroError('Unavailable', 'the member that was asked has been removed: ask another one')
  }

  private catchUp(): Promise<void> {
    return this.parts.auth.catchUp(this.call.options)
  }

  /** Decides by this member's present state, and returns for whom the call is. */
  private decide(): Caller {
    const { privilege } = this.row
    const { auth } = this.parts
    const invalid = this.call.connection?.login.invalidForCall(this.row)
    if (invalid !== undefined) throw invalid
    // A client must not escape the check of its proof by logging in anew while the call waits.
    if (this.call.caller === 'owner' && this.call.connection?.login.owns === undefined)
      throw new NitroError('PermissionDenied', 'the owner has logged out')
    if (!auth.mustCheck(privilege)) return this.call.caller
    const caller = this.caller()
    if (caller !== 'owner') auth.require(privilege, caller)
    return caller
  }

  /** A stream brings the token of its user or owner. A forwarded call brings that of a member, who names the user. */
  private caller(): Caller {
    const { auth } = this.parts
    const { caller, connection, params } = this.call
    const { token, forUser } = params
    if (caller === 'owner' || connection === undefined || this.row.privilege === 'delegated') return caller
    if (typeof token !== 'string') return caller
    if (this.row.kind === 'stream') this.owner = auth.ownerBehind(token)
    const ended = this.owner?.ended()
    if (ended !== undefined) throw ended
    if (this.owner !== undefined) return 'owner'
    if (!auth.isMember(token)) return auth.principalNow(token)
    if (forUser === undefined || forUser === null) return 'owner'
    const fields = new Fields(forUser, 'the user of the call')
    const { login } = forUser as CallParams
    const principal = { user: fields.text('user'), authRevision: fields.count('authRevision') }
    return typeof login === 'string' ? { ...principal, login } : principal
  }
}

/** These rules hold whoever the page's user is. */
function checkPage({ pages }: CallRow, { isReadOnly }: ProxiedPage): void {
  if (pages === 'none') throw new NitroError('PermissionDenied', 'no machine joins through the dashboard')
  if (pages === 'writable' && isReadOnly) throw readOnly()
}
