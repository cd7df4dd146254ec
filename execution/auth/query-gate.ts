/** Decides whether a query may be answered, on the same state that answers it. */
import { ByteReader, latin1, prefixEnd } from '../../base/index.ts'
import { boundsOf } from '../format/bounds.ts'
import { callsBuiltin } from '../format/command.ts'
import { decodeDocumentList, decodeDocumentRead } from '../format/document-codec.ts'
import { drawnKey } from '../format/draw-codec.ts'
import { decodeHistoryArgs, decodeRangeArgs } from '../format/kv-codec.ts'
import { readResource } from '../format/sync-codec.ts'
import { firstUserKey } from '../format/reserved.ts'
import { decodeSyncListArgs } from '../format/sync-query-codec.ts'
import type { Gate } from './gate.ts'
import {
  namespacePrefix,
  programPermissionKey,
  resourcePermissionKey,
  streamPermissionKey,
  streamsPermissionPrefix,
} from '../format/permission-key.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller, KnownCaller } from '../format/principal.ts'

export class QueryGate {
  private readonly gate: Gate

  constructor(gate: Gate) {
    this.gate = gate
  }

  /** Throws `UserEmpty`, `AuthOldRevision` or `PermissionDenied`, and `MalformedFrame` for malformed arguments. */
  check(by: Caller, program: string, method: string, args: Uint8Array): void {
    if (by === 'owner') return
    const caller = knownCaller(by)
    if (!callsBuiltin(program)) return this.gate.key(caller, 'read', programPermissionKey(program))
    if (program === 'kv') this.kv(caller, method, args)
    else if (program === 'lease') this.lease(caller, method, args)
    else if (program === 'sync') this.sync(caller, method, args)
    else if (program === 'auth') this.auth(caller, method, args)
    else if (program === 'nitro documents') this.documents(caller, method, args)
    else if (program === 'nitro streams') this.streams(caller, method, args)
    else if (program === 'nitro draws') this.draws(caller, method, args)
    else if (program === 'nitro modules') this.gate.user(caller)
  }

  private kv(caller: KnownCaller, method: string, args: Uint8Array): void {
    if (method === 'get') this.gate.key(caller, 'read', latin1(args))
    else if (method === 'range') this.gate.range(caller, 'read', ...boundsOf(decodeRangeArgs(args)))
    else if (method === 'history') this.gate.key(caller, 'read', latin1(decodeHistoryArgs(args).key))
  }

  private lease(caller: KnownCaller, method: string, args: Uint8Array): void {
    if (method === 'list') return this.gate.allLeases(caller)
    if (method !== 'timeToLive') return
    this.gate.user(caller)
    const reader = new ByteReader(args)
    const id = reader.uint()
    if (reader.u8() !== 0) this.gate.lease(caller, 'read', id)
  }

  private documents(caller: KnownCaller, method: string, args: Uint8Array): void {
    if (method === 'read') return this.gate.key(caller, 'read', latin1(decodeDocumentRead(args).key))
    if (method !== 'list') return
    const prefix = latin1(decodeDocumentList(args).prefix)
    this.gate.range(caller, 'read', prefix === '' ? firstUserKey : prefix, prefixEnd(prefix))
  }

  /** The arguments of all methods begin with the name of a stream, or with the beginning of names. */
  private streams(caller: KnownCaller, method: string, args: Uint8Array): void {
    const name = new ByteReader(args).latin1()
    if (method !== 'list') return this.gate.key(caller, 'read', streamPermissionKey(name))
    const start = streamsPermissionPrefix(name)
    this.gate.range(caller, 'read', start, prefixEnd(start))
  }

  /** To ask for a value is part of drawing it. The key is public. */
  private draws(caller: KnownCaller, method: string, args: Uint8Array): void {
    if (method === 'value') this.gate.key(caller, 'write', drawnKey(args))
    else this.gate.user(caller)
  }

  private sync(caller: KnownCaller, method: string, args: Uint8Array): void {
    if (method !== 'list')
      return this.gate.key(caller, 'read', resourcePermissionKey(readResource(new ByteReader(args))))
    const { namespace, prefix = new Uint8Array() } = decodeSyncListArgs(args)
    // Without a namespace, the names of all namespaces are listed, and their keys can begin with anything.
    const start = namespace === undefined ? '' : namespacePrefix(namespace) + latin1(prefix)
    this.gate.range(caller, 'read', start === '' ? firstUserKey : start, start === '' ? undefined : prefixEnd(start))
  }

  /** As in etcd, users may look at themselves and at roles that they have, even if they were identified before the last change. */
  private auth(caller: KnownCaller, method: string, args: Uint8Array): void {
    const { auth } = this.gate
    if (method === 'userGet' && isOwn(caller.name, new ByteReader(args).latin1())) return
    if (method === 'roleGet' && auth.users.get(caller.name)?.roles.includes(new ByteReader(args).latin1()) === true)
      return
    this.gate.root(caller)
  }
}

function isOwn(name: string, asked: string): boolean {
  return name !== '' && name === asked
}
