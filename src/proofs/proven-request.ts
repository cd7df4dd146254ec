/** Decodes the command and the result in a receipt, with the codecs that the machine and clients use. */
import { ByteReader, decodeValue, isNitroError } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import {
  callsBuiltin,
  decodeAcquireResult,
  decodeCommand,
  decodeDeleteResult,
  decodeGetResult,
  decodeLeaseGrantResult,
  decodePutResult,
  decodeRangeArgs,
  decodeRangeResult,
  decodeRemoveResult,
  decodeResult,
  decodeSignedQueryArgs,
  decodeTxnResult,
  decodeWriteResult,
  readKeyRange,
} from '../../execution/codec.ts'
import { decodeAcquireArgs } from '../../execution/format/sync-codec.ts'
import { decodeAddArgs, decodeAddResult, isAdd } from '../../execution/format/counter-codec.ts'
import { decodeRemoveArgs, decodeTxnArgs, decodeWriteArgs } from '../../execution/format/txn-codec.ts'

/** The request that a receipt is about, and its answer. */
export interface ProvenRequest {
  /** A `read` is a query that went through the log. */
  readonly kind: 'write' | 'read'
  /** A built-in program such as `kv`, or the name of a user's program. */
  readonly program: string
  readonly method: string
  /**
   * The decoded arguments: the value given to a user's program, or an object whose keys and values are bytes, such as
   * `{ key, value }` for a put. Undefined for the built-in methods that docs/reference/receipts.md does not list.
   */
  readonly args: unknown
  /** The decoded answer, as `args`. Undefined for a refusal. */
  readonly result: unknown
  /** Why the request was refused or has failed. Only with `allowRefusal`. */
  readonly error: NitroError | undefined
  /** The arguments in the method's own encoding. */
  readonly argsBytes: Uint8Array
  /** The answer in the method's own encoding. Undefined for a refusal. */
  readonly resultBytes: Uint8Array | undefined
}

type Decoder = (bytes: Uint8Array) => unknown
type Decoders = readonly [args: Decoder | undefined, result: Decoder]

function whole(read: (reader: ByteReader) => unknown): Decoder {
  return (bytes) => read(new ByteReader(bytes))
}

const ofValues: Decoders = [(bytes) => decodeValue(bytes), (bytes) => decodeValue(bytes)]

const builtinDecoders: ReadonlyMap<string, Decoders> = new Map<string, Decoders>([
  ['write kv put', [whole((reader) => ({ key: reader.blob(), value: reader.rest() })), decodePutResult]],
  ['write kv delete', [whole(readKeyRange), decodeDeleteResult]],
  ['write kv write', [whole(decodeWriteArgs), decodeWriteResult]],
  ['write kv remove', [whole(decodeRemoveArgs), decodeRemoveResult]],
  ['write kv txn', [whole(decodeTxnArgs), decodeTxnResult]],
  ['read kv get', [(key) => ({ key }), decodeGetResult]],
  ['read kv range', [decodeRangeArgs, decodeRangeResult]],
  ['write lease grant', [undefined, decodeLeaseGrantResult]],
  ['write sync acquire', [whole(decodeAcquireArgs), decodeAcquireResult]],
])

function decodersOf(request: string, args: Uint8Array): Decoders | undefined {
  if (request === 'write kv write' && isAdd(new ByteReader(args))) return [whole(decodeAddArgs), decodeAddResult]
  return builtinDecoders.get(request)
}

/** Throws `MalformedFrame` and `UnsupportedFormat`. */
export function provenRequest(command: Uint8Array, outcome: Uint8Array): ProvenRequest {
  const outer = decodeCommand(command)
  const kind = outer.program === 'nitro signed' && outer.method === 'query' ? 'read' : 'write'
  const { args: argsBytes, method, program } = kind === 'read' ? decodeSignedQueryArgs(outer.args) : outer
  const [readArgs, readResult] = callsBuiltin(program)
    ? (decodersOf(`${kind} ${program} ${method}`, argsBytes) ?? [])
    : ofValues
  const answer = decodeResult(outcome)
  const resultBytes = answer.ok ? answer.payload.slice() : undefined
  return {
    kind,
    program,
    method,
    args: decoded(readArgs, argsBytes),
    result: resultBytes && decoded(readResult, resultBytes),
    error: answer.ok ? undefined : answer.error,
    argsBytes,
    resultBytes,
  }
}

/** A request that was refused for its malformed arguments has a receipt, too. */
function decoded(decode: Decoder | undefined, bytes: Uint8Array): unknown {
  try {
    return decode?.(bytes)
  } catch (error) {
    if (!isNitroError(error)) throw error
    return undefined
  }
}
