/**
 * Adds to appends what older clusters can't read: the trace contexts of events (flag 11), and the producer's settings of
 * the stream (flag 21). They are also left out where they would make a command too large, because they must not fail it.
 */
import { ByteReader, ByteWriter, emptyBytes, isNitroError } from '../../base/index.ts'
import { maxCommandBytes } from '../../execution/codec.ts'
import type { Operation, StreamOperation, Txn } from '../../execution/codec.ts'
import type { Engine, RequestOptions, StreamSettings } from '../api/index.ts'

/** These leave room for the header of a command. Settings fit even beside the largest list of an app. */
const tracedBytesMax = maxCommandBytes - 2048
const argsBytesMax = maxCommandBytes - 1024

/** For each query, the engines whose cluster has said yes. A flag is never switched off. */
const supporting = { storesTraces: new WeakSet<Engine>(), takesSettings: new WeakSet<Engine>() }

type Append = Pick<StreamOperation, 'args' | 'tracedArgs' | 'settings'>
type ArgsOf = (append: Append) => Uint8Array

/**
 * Encodes a command with the extras of its appends that the cluster takes, and sends it: at once, unless the cluster
 * must be asked first. Throws if the cluster is out of reach.
 */
export async function sendWithExtras(
  engine: Engine,
  appends: readonly Append[],
  options: RequestOptions | undefined,
  command: { encode(argsOf: ArgsOf): Uint8Array; send(args: Uint8Array): Promise<Uint8Array> },
): Promise<Uint8Array> {
  const wantsSettings = appends.some(({ settings }) => settings !== undefined)
  const wantsTraces = appends.some(({ tracedArgs }) => tracedArgs !== undefined)
  const encode = (hasSettings: boolean, hasTraces: boolean): Uint8Array => {
    const all = command.encode(({ args, tracedArgs, settings }) => {
      const events = (hasTraces && tracedArgs) || args
      return hasSettings && settings ? withStreamSettings(events, settings) : events
    })
    if (hasTraces && all.length > tracedBytesMax) return encode(hasSettings, false)
    return hasSettings && all.length > argsBytesMax ? encode(false, false) : all
  }
  const full = encode(wantsSettings, wantsTraces)
  const asksSettings = wantsSettings && !supporting.takesSettings.has(engine)
  const asksTraces = wantsTraces && !supporting.storesTraces.has(engine)
  if (!asksSettings && !asksTraces) return command.send(full)
  // The caller may reuse its buffers while the cluster is asked.
  const [plain, traced] = [encode(false, false), encode(false, wantsTraces)]
  if (asksTraces && !(await ask(engine, 'storesTraces', options))) return command.send(plain)
  return command.send(asksSettings && !(await ask(engine, 'takesSettings', options)) ? traced : full)
}

async function ask(engine: Engine, query: keyof typeof supporting, options?: RequestOptions): Promise<boolean> {
  const read = { signal: options?.signal, timeoutMs: options?.timeoutMs, consistency: 'committed' } as const
  try {
    const [isOn] = await engine.query('nitro streams', query, emptyBytes, read)
    if (isOn === 1) supporting[query].add(engine)
    return isOn === 1
  } catch (error) {
    if (isNitroError(error, 'Timeout') || isNitroError(error, 'Unavailable')) throw error
    // Older members refuse the query.
    return false
  }
}

/** Inserts the settings of a producer into the arguments of streams.append. */
export function withStreamSettings(args: Uint8Array, settings: Partial<StreamSettings>): Uint8Array {
  const { partitions = 0, retainBytes = 0, retainMs = 0 } = settings
  const reader = new ByteReader(args)
  const writer = new ByteWriter(args.length + 32)
  writer.blob(reader.blob())
  writer.uint(0)
  for (const setting of [partitions, retainBytes, retainMs]) writer.uint(setting)
  writer.raw(reader.rest())
  return writer.take()
}

/** The appends of a transaction that have extras. */
export function appendsWithExtras({ success, failure }: Txn, found: Append[] = []): readonly Append[] {
  for (const op of [...success, ...failure]) {
    if (op.kind === 'txn') appendsWithExtras(op.txn, found)
    else if (op.kind === 'stream' && (op.tracedArgs ?? op.settings) !== undefined) found.push(op)
  }
  return found
}

/** Returns the transaction with other arguments in its stream operations. */
export function withStreamArgs(txn: Txn, argsOf: ArgsOf): Txn {
  const changed = (op: Operation): Operation => {
    if (op.kind === 'txn') return { ...op, txn: withStreamArgs(op.txn, argsOf) }
    return op.kind === 'stream' ? { ...op, args: argsOf(op) } : op
  }
  return { ...txn, success: txn.success.map(changed), failure: txn.failure.map(changed) }
}
