/**
 * Decides whether a command may run, at the moment when it is applied. The gate decodes the arguments, which the command then decodes
 * again; this happens only while permissions are in force.
 */
import { ByteReader, latin1 } from '../../base/index.ts'
import { boundsOf } from '../format/bounds.ts'
import {
  byCode,
  documentMethods,
  drawMethods,
  kvMethods,
  leaseMethods,
  streamMethods,
  syncMethods,
  trustMethods,
} from '../format/command.ts'
import type { Builtin, CommandHeader } from '../format/command.ts'
import { decodeDocumentKey, decodeMergeArgs } from '../format/document-codec.ts'
import { drawnKey } from '../format/draw-codec.ts'
import { readKeyRange } from '../format/kv-codec.ts'
import { moduleFields } from '../format/module-args.ts'
import { decodeMoveArgs } from '../format/stream-codec.ts'
import { auditStream } from '../format/stream-event-codec.ts'
import { decodeBuryArgs } from '../format/stream-set-codec.ts'
import { decodeAcquireArgs, readResource } from '../format/sync-codec.ts'
import { decodeRemoveArgs, decodeTxnArgs, decodeWriteArgs } from '../format/txn-codec.ts'
import { inviteArgsOf, trustFields } from '../format/trust-codec.ts'
import type { DeleteOperation, Operation, PutOperation, Txn } from '../format/txn.ts'
import type { Gate } from './gate.ts'
import { mayRunnerInvite, runner } from './runner.ts'
import { programPermissionKey, resourcePermissionKey, streamPermissionKey } from '../format/permission-key.ts'
import type { KnownCaller } from '../format/principal.ts'

/** Throws unless the caller may run this method with these arguments. */
type Check = (caller: KnownCaller, method: number, reader: ByteReader) => void

export class CommandGate {
  private readonly gate: Gate
  private readonly byCode: readonly (Check | 0)[]

  constructor(gate: Gate) {
    this.gate = gate
    const checks: Readonly<Record<Builtin, Check>> = {
      kv: (caller, method, reader) => this.kv(caller, method, reader),
      session: (caller) => gate.user(caller),
      lease: (caller, method, reader) => this.lease(caller, method, reader),
      sync: (caller, method, reader) => this.sync(caller, method, reader),
      // No caller gets such a command into the log: only the leader proposes it.
      system: () => undefined,
      auth: (caller) => gate.root(caller),
      trust: (caller, method, reader) => this.trust(caller, method, reader),
      documents: (caller, method, reader) => this.documents(caller, method, reader),
      streams: (caller, method, reader) => this.streams(caller, method, reader),
      draws: (caller, method, reader) => this.draws(caller, method, reader),
      modules: (caller, _, reader) => gate.program(caller, moduleFields(reader.raw(reader.remaining)).text('name')),
    }
    this.byCode = byCode((name) => checks[name])
  }

  /** Throws `UserEmpty`, `AuthOldRevision` or `PermissionDenied`, and `MalformedFrame` for malformed arguments. */
  check(entry: Uint8Array, header: CommandHeader): void {
    const caller = callerOf(entry, header)
    if (caller.isOwner) return
    const { program, method, argsAt, argsEnd } = header
    const check = this.byCode[program] ?? 0
    if (check !== 0) return check(caller, method, new ByteReader(entry, argsAt, argsEnd))
    this.gate.key(caller, 'write', programPermissionKey(latin1(entry, header.nameAt, header.nameEnd)))
  }

  private kv(caller: KnownCaller, method: number, reader: ByteReader): void {
    switch (method) {
      case kvMethods.put:
        return this.gate.key(caller, 'write', reader.latin1())
      case kvMethods.delete:
        return this.gate.range(caller, 'write', ...boundsOf(readKeyRange(reader)))
      case kvMethods.write:
        return this.put(caller, decodeWriteArgs(reader))
      case kvMethods.remove:
        return this.remove(caller, decodeRemoveArgs(reader))
      case kvMethods.txn:
        return this.txn(caller, decodeTxnArgs(reader, this.gate.txnParts))
      default:
        return this.gate.root(caller)
    }
  }

  private put(caller: KnownCaller, { key, lease, prevKv }: PutOperation): void {
    const name = latin1(key)
    this.gate.key(caller, 'write', name)
    // The end of a lease deletes its keys. So a user who can't revoke the lease must not attach keys to it, neither others' nor its own.
    this.gate.lease(caller, 'write', lease)
    if (prevKv) this.gate.key(caller, 'read', name)
  }

  private remove(caller: KnownCaller, { range, prevKv }: DeleteOperation): void {
    const bounds = boundsOf(range)
    this.gate.range(caller, 'write', ...bounds)
    if (prevKv) this.gate.range(caller, 'read', ...bounds)
  }

  /** Checks both branches, whichever will run: even the answer must not depend on something that the caller may not do. */
  private txn(caller: KnownCaller, { conditions, success, failure }: Txn): void {
    for (const condition of conditions) {
      if (condition.target === 'held') this.gate.key(caller, 'read', resourcePermissionKey(condition.grant))
      else if (condition.target === 'unchanged') this.gate.key(caller, 'read', latin1(condition.document))
      else this.gate.range(caller, 'read', ...boundsOf(condition.range))
    }
    for (const op of success) this.operation(caller, op)
    for (const op of failure) this.operation(caller, op)
  }

  private operation(caller: KnownCaller, op: Operation): void {
    switch (op.kind) {
      case 'put':
        return this.put(caller, op)
      case 'delete':
        return this.remove(caller, op)
      case 'range':
        return this.gate.range(caller, 'read', ...boundsOf(op.request))
      case 'txn':
        return this.txn(caller, op.txn)
      case 'stream':
        return this.streams(caller, streamMethods[op.method], new ByteReader(op.args))
    }
  }

  /** Only revoking is checked here; the other rights are checked before a command is proposed, see {@link MachineGate.leaseProposal}. */
  private lease(caller: KnownCaller, method: number, reader: ByteReader): void {
    if (method === leaseMethods.revoke) this.gate.lease(caller, 'write', reader.uint())
  }

  private trust(caller: KnownCaller, method: number, reader: ByteReader): void {
    if (method === trustMethods.invite && caller.name === runner) {
      const wish = inviteArgsOf(trustFields(reader.raw(reader.remaining)))
      if (mayRunnerInvite(this.gate.auth, wish)) return this.gate.user(caller)
    }
    this.gate.root(caller)
  }

  /** A document counts as the key of its name. Folds come from the leader, as commands of the system program. */
  private documents(caller: KnownCaller, method: number, reader: ByteReader): void {
    if (method === documentMethods.fold) return
    if (method >= documentMethods.append) return this.gate.key(caller, 'write', reader.latin1())
    if (method !== documentMethods.merge) return this.gate.key(caller, 'write', latin1(decodeDocumentKey(reader)))
    const { key, lease } = decodeMergeArgs(reader)
    this.gate.key(caller, 'write', latin1(key))
    this.gate.lease(caller, 'write', lease)
  }

  /** To append, set or remove is to write the key that the stream counts as; to say how far a group is, is to read it. */
  private streams(caller: KnownCaller, method: number, reader: ByteReader): void {
    const isGroups = method === streamMethods.move || method === streamMethods.bury
    if (!isGroups) {
      const name = reader.latin1()
      return name === auditStream ? this.gate.root(caller) : this.gate.key(caller, 'write', streamPermissionKey(name))
    }
    const { stream, held } = method === streamMethods.move ? decodeMoveArgs(reader) : decodeBuryArgs(reader)
    this.gate.key(caller, 'read', streamPermissionKey(latin1(stream)))
    if (held !== undefined) this.gate.key(caller, 'read', resourcePermissionKey(held))
  }

  /** A draw counts as the key of its name. All else is signed by members, which nodes check before it enters the log. */
  private draws(caller: KnownCaller, method: number, reader: ByteReader): void {
    if (method === drawMethods.draw) this.gate.key(caller, 'write', drawnKey(reader.raw(reader.remaining)))
  }

  private sync(caller: KnownCaller, method: number, reader: ByteReader): void {
    if (method === syncMethods.acquire) {
      const request = decodeAcquireArgs(reader)
      this.gate.key(caller, 'write', resourcePermissionKey(request))
      this.gate.lease(caller, 'write', request.lease)
    } else this.gate.key(caller, 'write', resourcePermissionKey(readResource(reader)))
  }
}

function callerOf(entry: Uint8Array, { callerAt, callerEnd, authRevision }: CommandHeader): KnownCaller {
  if (callerAt < 0) return { isOwner: false, name: '', authRevision: 0 }
  return { isOwner: callerAt === callerEnd, name: latin1(entry, callerAt, callerEnd), authRevision }
}
