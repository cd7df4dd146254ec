/**
 * Decides which built-in commands a frame may carry, and which ones members may still send unsigned while signatures are
 * required. Both lists name what is allowed, so a new command is refused until it is listed.
 */
import type { ByteReader } from '../../base/index.ts'
import { byCode } from '../format/command.ts'
import type { Builtin, CommandHeader, MethodCodes } from '../format/command.ts'
import { auditStream } from '../format/stream-event-codec.ts'
import { checkEvents } from '../streams/checks.ts'
import { tables } from './all.ts'

/**
 * - `member`: only members send it, never in a frame. Voters or the handler see to it that one member can't misuse it.
 * - `anybody`: signed or not. It changes nothing that others rely on.
 * - `role`: signed, or unsigned within the permissions of the role that the operators have excepted.
 * - `signer`: signed, or ordered by the operators.
 */
export type Senders = 'member' | 'anybody' | 'role' | 'signer'

const senders: { readonly [Name in Builtin]: Partial<Readonly<Record<keyof MethodCodes[Name], Senders>>> } = {
  kv: { put: 'role', delete: 'role', write: 'role', remove: 'role', txn: 'role' },
  // Signed sessions are kept apart, and `sessions/sessions.ts` bounds the answers that the others keep.
  session: { open: 'anybody', close: 'anybody', cancel: 'anybody' },
  lease: { grant: 'role', revoke: 'role', keepAlive: 'role' },
  sync: { acquire: 'role', release: 'role', cancel: 'role', proclaim: 'role', set: 'role' },
  // Voters check the members' offers, or their signatures.
  system: { activate: 'member', cosigned: 'member', addDowntime: 'member' },
  auth: {},
  // These concern certificates, with which nobody can sign a command. A new authority needs `allowAuthority` first, and
  // `admit` is left to its handler, which says why the invite is of no use. `programs/trust-bounds.ts` bounds their records.
  trust: {
    found: 'member',
    seal: 'member',
    admit: 'member',
    issued: 'member',
    device: 'member',
    rotate: 'member',
    renewed: 'member',
    switch: 'member',
    retire: 'member',
  },
  // A hold discards the history of all documents, so it needs a signer, or the members' signatures.
  documents: {
    merge: 'role',
    delete: 'role',
    append: 'role',
    replace: 'role',
    upload: 'role',
    part: 'role',
    finish: 'role',
    discard: 'role',
    fold: 'member',
    foldPart: 'member',
  },
  streams: {
    append: 'role',
    move: 'role',
    bury: 'role',
    set: 'role',
    remove: 'role',
    rewind: 'role',
    retainBacklog: 'role',
    retryLetter: 'role',
    discardLetter: 'role',
  },
  draws: { draw: 'role', want: 'member', begin: 'member', speak: 'member', close: 'member', settle: 'member' },
  // The permission to call a program also allows to replace it, and its code would then run for users who sign.
  modules: {},
  cluster: { report: 'member', setFuel: 'member' },
  signed: {},
  queues: { exchange: 'role', change: 'role' },
}

const sendersByCode = byCode((program) => {
  const named: Readonly<Record<string, Senders | undefined>> = senders[program]
  const list: Senders[] = []
  for (const [name, { number }] of Object.entries(tables[program].commands)) list[number] = named[name] ?? 'signer'
  return list
})

/** Who may send a command. A call of a user's program is a matter of the role. */
export function sendersOf({ program, method }: Pick<CommandHeader, 'program' | 'method'>): Senders {
  const list = sendersByCode[program] ?? 0
  return list === 0 ? 'role' : (list[method] ?? 'signer')
}

/** Whether the arguments of `streams.append` add a member's events to the audit stream, with no delay. Throws as `checkEvents`. */
export function isAuditRecord(args: ByteReader): boolean {
  if (args.latin1() !== auditStream) return false
  return checkEvents({ count: args.uint(), bytes: args.rest() }, false, true, true) === 0
}
