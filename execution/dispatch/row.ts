/** The types of the tables that define the built-in programs. `docs/internals/commands.md` shows how to add a row. */
import type { ByteReader } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import type { Gate } from '../auth/gate.ts'
import type { Draws } from '../draws/draws.ts'
import type { Answer } from '../format/answer-codec.ts'
import type { NormalizedCaller } from '../format/principal.ts'
import type { Buckets } from '../fuel/buckets.ts'
import type { Makers } from '../fuel/makers.ts'
import type { Erasure } from '../keys/erasure.ts'
import type { Modules } from '../modules/modules.ts'
import type { TxnContext } from '../programs/txn.ts'
import type { Sessions } from '../sessions/sessions.ts'
import type { Sender } from '../signed/sender.ts'
import type { SignedSessions } from '../signed/sessions.ts'
import type { Settings } from '../space/settings.ts'
import type { Trust } from '../trust/trust.ts'

/** The parts of the machine that handlers work on. */
export interface BuiltinContext extends TxnContext {
  readonly auth: Auth
  /** The encoded member table. */
  readonly configuration: () => Uint8Array
  readonly draws: Draws
  readonly erasure: Erasure
  /** On BFT, `makers.current` is the id of the member that sent the command. */
  readonly makers: Makers
  readonly buckets: Buckets
  readonly modules: Modules
  /** Who has signed the command, if anybody has. */
  readonly sender: Sender
  readonly sessions: Sessions
  readonly signedSessions: SignedSessions
  readonly settings: Settings
  readonly trust: Trust
}

/**
 * Throws unless the caller may make a request with these arguments. It runs only while authentication is enabled, and never for the
 * owner of a member's process.
 */
export type PermissionCheck = (gate: Gate, caller: NormalizedCaller, args: ByteReader) => void

/** The flag of a method that every release has. */
export const noFlag = 0

export interface Row {
  /** The feature flag that must be on before the method can be used. */
  readonly flag: number
  /** Whether a cluster that runs BFT allows the method. */
  readonly bft: boolean
  readonly permission: PermissionCheck
}

/** A command of a built-in program. */
export interface CommandRow<MethodNumber extends number = number> extends Row {
  /** The number of the method in the log. */
  readonly number: MethodNumber
  /**
   * A further check by the member that is asked, before it proposes the command. The machine makes it only for signed
   * commands, and for the role that unsigned commands keep.
   */
  readonly proposalPermission?: PermissionCheck
  /** Only the owner of a member's process may send the command, even while authentication is disabled. */
  readonly membersOnly?: true
  /** The command runs only as an order of the operators. */
  readonly operatorsOnly?: true
  /**
   * In a frame, the command needs no session, no permission, and no key that the cluster knows. Its handler must check
   * `sender.signer` itself, and a replay must change nothing.
   */
  readonly needsNoKey?: true
  /** Checks everything before it changes anything. A `NitroError` that it throws is the answer; any other error halts every member. */
  readonly handler: (context: BuiltinContext, args: ByteReader, isFromOwner: boolean) => Answer
}

export interface QueryRow extends Row {
  /** The handler answers in a buffer that the next query overwrites. */
  readonly reusesBuffer?: true
  /** `nowMs` is the log time as far as the member knows it, which may be later than that of the last entry. */
  readonly handler: (context: BuiltinContext, args: Uint8Array, nowMs: number) => Uint8Array
}

/** A built-in program. It compiles only with a row for each of the numbered methods that `format/command.ts` gives it. */
export interface Table<Methods extends Readonly<Record<string, number>> = Readonly<Record<string, number>>> {
  readonly commands: { readonly [Name in keyof Methods]: CommandRow<Methods[Name]> }
  readonly queries: Readonly<Record<string, QueryRow>>
}
