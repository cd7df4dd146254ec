/**
 * The binary format of a state machine command. The client encodes a command once; the same bytes are sent, stored in
 * the log and applied.
 *
 *   u8 flags         bit 0: a session header follows; bit 1: then a caller; other bits are unknown
 *   [16 bytes id, uint seq >= 1, uint answeredUpTo < seq]
 *   [blob user, uint auth revision]   the caller; an empty name: the owner of a member's process. Without a caller: anonymous
 *   u8 program       0: latin1 program name, latin1 method name; else a built-in, followed by u8 method
 *   args             all the rest
 */
import { NitroError, assert, latin1, programNumbers, text } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { isNamed, writeCaller } from './principal.ts'
import type { Caller } from './principal.ts'
import { maxCommandBytes } from './limits.ts'

/** Bytes of a session id. */
export const sessionIdBytes = 16

/** Bits of a command's first byte. */
const commandFlags = { session: 1, caller: 2 } as const

const { kv, session, lease, sync, system, auth, trust, documents, streams, draws, modules, cluster, signed, queues } =
  programNumbers

/** The built-in programs of this release by code. */
export const builtins = {
  kv,
  session,
  lease,
  sync,
  system,
  auth,
  trust,
  documents,
  streams,
  draws,
  modules,
  cluster,
  signed,
  queues,
} as const

/** The name of a built-in program. */
export type Builtin = keyof typeof builtins

/** Methods of the kv program by code. */
export const kvMethods = { put: 1, delete: 2, write: 3, remove: 4, txn: 5, compact: 6 } as const

/** Methods of the session program by code. */
export const sessionMethods = { open: 1, close: 2, cancel: 3 } as const

/** Methods of the lease program by code. */
export const leaseMethods = { grant: 1, revoke: 2, keepAlive: 3 } as const

/** Methods of the sync program by code. */
export const syncMethods = { acquire: 1, release: 2, cancel: 3, proclaim: 4, set: 5 } as const

/** Methods of the system program by code. */
export const systemMethods = { activate: 1, cosigned: 2, addDowntime: 3 } as const

/** Methods of the auth program by code. */
export const authMethods = {
  enable: 1,
  disable: 2,
  userAdd: 3,
  userDelete: 4,
  userChangePassword: 5,
  userGrantRole: 6,
  userRevokeRole: 7,
  roleAdd: 8,
  roleDelete: 9,
  roleGrantPermission: 10,
  roleRevokePermission: 11,
  requireSignatures: 12,
  resetKeys: 13,
  logOut: 14,
} as const

/** Methods of the trust program by code. */
export const trustMethods = {
  found: 1,
  seal: 2,
  invite: 3,
  admit: 4,
  issued: 5,
  revoke: 6,
  require: 7,
  device: 8,
  account: 9,
  rotate: 10,
  renewed: 11,
  switch: 12,
  retire: 13,
  addKey: 14,
  removeKey: 15,
  redeem: 16,
  allowAuthority: 17,
  revokeDevice: 18,
} as const

/** Methods of the documents program by code. */
export const documentMethods = {
  merge: 1,
  delete: 2,
  hold: 3,
  fold: 4,
  append: 5,
  replace: 6,
  upload: 7,
  part: 8,
  finish: 9,
  discard: 10,
  foldPart: 11,
} as const

/** Methods of the streams program by code. */
export const streamMethods = {
  append: 1,
  move: 2,
  bury: 3,
  set: 4,
  remove: 5,
  rewind: 6,
  retainBacklog: 7,
  retryLetter: 8,
  discardLetter: 9,
} as const

/** Methods of the draws program by code. `speak` carries a member's message for the current phase of a round. */
export const drawMethods = { draw: 1, want: 2, begin: 3, speak: 4, close: 5, settle: 6 } as const

/** Methods of the modules program by code. */
export const moduleMethods = { deploy: 1, rollback: 2, remove: 3 } as const

/** Methods of the cluster program by code. */
export const clusterMethods = { configure: 1, initialize: 2, report: 3, setFuel: 4 } as const

/** Methods of the signed program by code. */
export const signedMethods = { frame: 1, query: 2 } as const

/** Methods of the queues program by code. Jobs are added by transactions. */
export const queueMethods = { exchange: 1, change: 2 } as const

/** The numbered methods of each built-in program. Clients need only these; `../dispatch/` has the rest of each method. */
export interface MethodCodes {
  readonly kv: typeof kvMethods
  readonly session: typeof sessionMethods
  readonly lease: typeof leaseMethods
  readonly sync: typeof syncMethods
  readonly system: typeof systemMethods
  readonly auth: typeof authMethods
  readonly trust: typeof trustMethods
  readonly documents: typeof documentMethods
  readonly streams: typeof streamMethods
  readonly draws: typeof drawMethods
  readonly modules: typeof moduleMethods
  readonly cluster: typeof clusterMethods
  readonly signed: typeof signedMethods
  readonly queues: typeof queueMethods
}

const methodCodes: MethodCodes = {
  kv: kvMethods,
  session: sessionMethods,
  lease: leaseMethods,
  sync: syncMethods,
  system: systemMethods,
  auth: authMethods,
  trust: trustMethods,
  documents: documentMethods,
  streams: streamMethods,
  draws: drawMethods,
  modules: moduleMethods,
  cluster: clusterMethods,
  signed: signedMethods,
  queues: queueMethods,
}

/** Builds an array indexed by program code, with the result of `make` for each program and 0 for unused codes. */
export function byCode<T>(make: (name: Builtin) => T): readonly (T | 0)[] {
  const list: (T | 0)[] = Array.from({ length: 1 + Math.max(...Object.values(builtins)) }, () => 0)
  for (const name of Object.keys(builtins) as Builtin[]) list[builtins[name]] = make(name)
  return list
}

/**
 * Returns the name by which commands and queries address a built-in program. Only the first six built-ins have reserved
 * names. The others have a name with a space, such as `nitro streams`, which cannot collide with a user's program.
 */
export function calledName(name: string): string {
  return builtins[name as Builtin] > auth ? `nitro ${name}` : name
}

const builtinCodes = new Map<string, { readonly program: number; readonly methods: ReadonlyMap<string, number> }>(
  (Object.keys(builtins) as Builtin[]).map((name) => [
    calledName(name),
    { program: builtins[name], methods: new Map(Object.entries(methodCodes[name])) },
  ]),
)

/** Whether a command or a query that names this program means a built-in. */
export function callsBuiltin(program: string): boolean {
  return builtinCodes.has(program)
}

const methodCounts = /* @__PURE__ */ byCode((name) => Object.keys(methodCodes[name]).length)

/** Makes a command execute at most once, however often it is sent. */
export interface SessionHeader {
  /** The id of an open session, 16 bytes. */
  readonly session: Uint8Array
  /** This command's number, from 1; no other command of the session has it. */
  readonly seq: number
  /** Every number up to here has been answered: the machine may forget those answers. */
  readonly answeredUpTo: number
}

/** A command as data. */
export interface Command extends Partial<SessionHeader> {
  /** The caller on whose behalf the command runs. Default: anonymous. */
  readonly caller?: Caller | undefined
  /** A built-in's {@link calledName}, or the name of a user's program. */
  readonly program: string
  readonly method: string
  /** The program's own encoding; for user programs a canonical value. */
  readonly args: Uint8Array
}

/** Appends a command. Throws `UnknownMethod` for a method that a built-in does not have. */
export function encodeCommand(writer: ByteWriter, command: Command): void {
  const { session, seq, answeredUpTo, caller } = command
  const header = session === undefined ? undefined : { session, seq: seq ?? 0, answeredUpTo: answeredUpTo ?? 0 }
  writeSessionHeader(writer, header, isNamed(caller))
  if (isNamed(caller)) writeCaller(writer, caller)
  const builtin = builtinCodes.get(command.program)
  if (builtin === undefined) {
    writer.u8(0)
    writer.latin1(command.program)
    writer.latin1(command.method)
  } else {
    const method = builtin.methods.get(command.method)
    if (method === undefined) {
      const details = { program: command.program, method: command.method }
      throw new NitroError('UnknownMethod', `${command.program} has no method ${command.method}`, { details })
    }
    writer.u8(builtin.program)
    writer.u8(method)
  }
  writer.raw(command.args)
}

/** Appends the flags and the session header, which begin every command. `undefined` means without a session; a caller may follow. */
export function writeSessionHeader(writer: ByteWriter, header: SessionHeader | undefined, withCaller = false): void {
  const flags = withCaller ? commandFlags.caller : 0
  if (header === undefined) {
    writer.u8(flags)
    return
  }
  assert(header.session.length === sessionIdBytes, 'session id of 16 bytes')
  assert(header.answeredUpTo < header.seq, () => `number ${header.seq} is among the answered ${header.answeredUpTo}`)
  writer.u8(flags | commandFlags.session)
  writer.raw(header.session)
  writer.uint(header.seq)
  writer.uint(header.answeredUpTo)
}

/** The offsets and header fields of an encoded command. One object is reused for every command. */
export class CommandHeader {
  /** Start of the session id, or -1 without a session. */
  sessionAt = -1
  seq = 0
  answeredUpTo = 0
  /** Start of the caller's name, or -1 if the command names no caller. */
  callerAt = -1
  callerEnd = -1
  authRevision = 0
  /** Start of what follows session and caller. */
  programAt = 0
  /** A built-in's code, or 0: then the names are given by the offsets below. */
  program = 0
  method = 0
  nameAt = 0
  nameEnd = 0
  methodAt = 0
  methodEnd = 0
  argsAt = 0
  argsEnd = 0
}

/**
 * Finds the parts of the command in `bytes[start, end)`, allocating nothing.
 * Throws `MalformedFrame` for bytes that are no command, `UnsupportedFormat` for flags or codes of another version.
 */
export function decodeCommandHeader(bytes: Uint8Array, start: number, end: number, out: CommandHeader): void {
  if (end - start < 3) throw malformed('too short')
  const flags = bytes[start] as number
  if (flags > (commandFlags.session | commandFlags.caller)) throw unsupported(`flags ${flags}`)
  cursor = start + 1
  out.callerAt = -1
  if ((flags & commandFlags.session) === 0) {
    out.sessionAt = -1
  } else {
    out.sessionAt = cursor
    cursor += sessionIdBytes
    out.seq = readUint(bytes, end)
    out.answeredUpTo = readUint(bytes, end)
    if (out.answeredUpTo >= out.seq) throw malformed('its number is among the answered ones')
  }
  if ((flags & commandFlags.caller) !== 0) readCaller(bytes, end, out)
  if (end - cursor < 2) throw malformed('no program')
  out.programAt = cursor
  out.program = bytes[cursor++] as number
  if (out.program === 0) {
    const nameLength = readUint(bytes, end)
    out.nameAt = cursor
    cursor += nameLength
    out.nameEnd = cursor
    const methodLength = readUint(bytes, end)
    out.methodAt = cursor
    cursor += methodLength
    out.methodEnd = cursor
    if (cursor > end) throw malformed('names run past the end')
  } else {
    out.method = bytes[cursor++] as number
    const methods = methodCounts[out.program] ?? 0
    if (out.method === 0 || out.method > methods) {
      throw unsupported(`program ${out.program}, method ${out.method}`)
    }
  }
  out.argsAt = cursor
  out.argsEnd = end
}

function readCaller(bytes: Uint8Array, end: number, out: CommandHeader): void {
  const length = readUint(bytes, end)
  out.callerAt = cursor
  cursor += length
  out.callerEnd = cursor
  if (cursor > end) throw malformed('the user runs past the end')
  out.authRevision = readUint(bytes, end)
}

/** The position of the decoder. It is a variable of the module because it never outlives one call, and a field would be slower. */
let cursor = 0

function readUint(bytes: Uint8Array, end: number): number {
  let value = 0
  let scale = 1
  for (let i = 0; i < 8; i++) {
    if (cursor >= end) throw malformed('cut off')
    const byte = bytes[cursor++] as number
    value += (byte & 0x7f) * scale
    if (byte < 0x80) {
      if (byte === 0 && i > 0) throw malformed('padded integer')
      if (value > Number.MAX_SAFE_INTEGER) throw malformed('integer above 2^53')
      return value
    }
    scale *= 0x80
  }
  throw malformed('integer too long')
}

/**
 * Validates a command before a node proposes it. Unreadable commands must not be replicated, and only the leader may
 * activate programs and flags or fold documents. Returns the command's header, which is valid until the next call.
 * Throws `RequestTooLarge`, `MalformedFrame`, `UnsupportedFormat` or `InvalidArgument`.
 */
export function checkCommand(bytes: Uint8Array): CommandHeader {
  if (bytes.length > maxCommandBytes) {
    const details = { bytes: bytes.length, limit: maxCommandBytes }
    throw new NitroError('RequestTooLarge', `a command of ${bytes.length} bytes`, { details })
  }
  decodeCommandHeader(bytes, 0, bytes.length, checkedHeader)
  if (checkedHeader.program === builtins.system) {
    throw new NitroError('InvalidArgument', 'commands of the system program are proposed by the leader alone')
  }
  if (checkedHeader.program === builtins.documents && checkedHeader.method === documentMethods.fold) {
    throw new NitroError('InvalidArgument', 'documents are folded by the leader alone; ask for it with forgetDoc')
  }
  return checkedHeader
}
const checkedHeader = /* @__PURE__ */ new CommandHeader()

/** A decoded command, for tools and tests; names of built-ins are resolved. Throws as {@link decodeCommandHeader}. */
export function decodeCommand(bytes: Uint8Array): Command {
  const header = new CommandHeader()
  decodeCommandHeader(bytes, 0, bytes.length, header)
  const args = bytes.slice(header.argsAt, header.argsEnd)
  const names =
    header.program === 0
      ? {
          program: latin1(bytes, header.nameAt, header.nameEnd),
          method: latin1(bytes, header.methodAt, header.methodEnd),
        }
      : builtinNames(header.program, header.method)
  const caller = header.callerAt < 0 ? {} : { caller: callerOf(bytes, header) }
  if (header.sessionAt < 0) return { ...caller, ...names, args }
  const session = bytes.slice(header.sessionAt, header.sessionAt + sessionIdBytes)
  return { session, seq: header.seq, answeredUpTo: header.answeredUpTo, ...caller, ...names, args }
}

/** The caller of a command that names one. */
export function callerOf(bytes: Uint8Array, { callerAt, callerEnd, authRevision }: CommandHeader): Caller {
  return callerAt === callerEnd ? 'owner' : { user: text(bytes.subarray(callerAt, callerEnd)), authRevision }
}

/** The name of a built-in program. Throws `UnsupportedFormat` for a code that no program of this release has. */
export function builtinName(code: number): Builtin {
  for (const name of Object.keys(builtins) as Builtin[]) if (builtins[name] === code) return name
  throw unsupported(`program ${code}`)
}

function builtinNames(code: number, method: number): { program: string; method: string } {
  const program = builtinName(code)
  for (const [name, other] of Object.entries(methodCodes[program]))
    if (other === method) return { program: calledName(program), method: name }
  throw unsupported(`program ${code}, method ${method}`)
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `command: ${what}`)
}

function unsupported(what: string): NitroError {
  return new NitroError('UnsupportedFormat', `command with ${what}`)
}
