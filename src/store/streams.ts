/**
 * Implements the low-level stream API on top of an `Engine`: validates arguments, encodes requests and decodes
 * responses.
 */
import { ByteReader, NitroError, checkList, checkObject, emptyBytes, text, utf8 } from '../../base/index.ts'
import { decodeAppended, decodeStreamChanged, encodeMoveArgs, streamLimits } from '../../execution/codec.ts'
import {
  backlogBits,
  decodeStreamFacts,
  decodeStreamReading,
  decodeStreamSettings,
  decodeStreams,
  decodeWaitingKeys,
  encodeBuryArgs,
  encodeGroupAt,
  encodeStreamList,
  encodeStreamRead,
  encodeStreamRemove,
  encodeStreamSet,
  encodeStreamStatus,
  partitionOf,
  tracesPartition,
} from '../../execution/format/stream-query-codec.ts'
import { readRules, requestRules } from '../api/codec.ts'
import type { PlacedRecord } from '../../execution/format/stream-query-codec.ts'
import type {
  Engine,
  EventStreams,
  NewStreamEvent,
  ReadOptions,
  RequestOptions,
  StreamAppendOptions,
  StreamEvent,
  StreamGroupOptions,
  StreamInfo,
  StreamMove,
  StreamPage,
  StreamReadOptions,
  StreamSettings,
  StreamStatus,
  StreamWaitingKeys,
} from '../api/index.ts'
import { Pacer, type PacerPorts } from '../waiting/index.ts'
import { checkNumber, requireNumber, toBytes } from './input.ts'
import {
  streamAppendRules,
  streamListRules,
  streamReadRules,
  streamRemoveRules,
  streamSettingsRules,
  streamStatusRules,
} from './options.ts'
import { explainProtectionError, explainStreamError } from './stream-errors.ts'
import {
  appendArgs,
  appended,
  checkMove,
  groupBytes,
  groupOf,
  moveArgs,
  moved,
  streamBytes,
} from './stream-operations.ts'
import { encodeAppendWithExtras } from './stream-extras.ts'

/** The default timeout of a long-poll read, in addition to its waiting time. */
const answerMs = 10_000

/** The streams of the cluster that an engine reaches. */
export function createStreams(engine: Engine, ports: PacerPorts): EventStreams {
  function command(stream: string, method: string, args: Uint8Array, options?: RequestOptions): Promise<Uint8Array> {
    return engine.command('nitro streams', method, args, options).catch((error: unknown) => {
      throw explainStreamError(error, stream)
    })
  }

  async function settleLetter(
    method: string,
    ...[stream, group, sequence, options]: Parameters<EventStreams['retryLetter']>
  ): Promise<boolean> {
    requestRules.check(options, method)
    const args = encodeGroupAt(streamBytes(stream), groupBytes(group), requireNumber(sequence, 'sequence'))
    try {
      return decodeStreamChanged(await command(stream, method, args, options))
    } catch (error) {
      throw explainProtectionError(error, 'settling a single dead letter')
    }
  }

  return {
    appended,
    moved,

    async append(
      stream: string,
      events: readonly NewStreamEvent[],
      options?: StreamAppendOptions,
    ): Promise<readonly number[]> {
      streamAppendRules.check(options, 'append')
      const args = encodeAppendWithExtras({
        ...appendArgs(stream, events),
        settings: options?.streamSettings && checkSettings(options.streamSettings, 'append'),
      })
      return decodeAppended(await command(stream, 'append', args, options))
    },

    async read(stream: string, options: StreamReadOptions): Promise<StreamPage> {
      streamReadRules.check(options, 'read')
      checkObject(options, 'the second argument of read()', '{ from: 1 }')
      const { from, waitMs, number, maxBytes, partitions = [], timeoutMs } = options
      const isTime = typeof from === 'object' && typeof (Object(from) as Partial<Date>).getTime === 'function'
      const wait = Math.min(checkNumber(waitMs, 'waitMs'), streamLimits.waitMs)
      const args = encodeStreamRead({
        stream: streamBytes(stream),
        number: checkNumber(number, 'number'),
        byTime: isTime,
        from: requireNumber(isTime ? Math.max(0, from.getTime()) : (from as number), 'from'),
        partitions: options.traceContext ? withTracesBit(partitionBits(partitions)) : partitionBits(partitions),
        maxBytes: checkNumber(maxBytes, 'maxBytes') || streamLimits.readBytes,
        waitMs: wait,
      })
      const given = wait === 0 ? options : { ...options, timeoutMs: wait + (timeoutMs ?? answerMs) }
      const payload = await engine.query('nitro streams', 'read', args, given).catch((error: unknown) => {
        throw explainStreamError(error, stream)
      })
      const { events, ...page } = decodeStreamReading(payload)
      return { ...page, events: events.map((event) => eventOf(event, page.partitions)) }
    },

    async begin(
      stream: string,
      group: string,
      from: number | 'end',
      options: StreamGroupOptions = {},
    ): Promise<boolean> {
      const begin = from === 'end' ? 0 : Math.max(1, requireNumber(from, 'from'))
      const args = encodeMoveArgs({ ...groupOf(stream, group, options), begin })
      return decodeStreamChanged(await command(stream, 'move', args, options))
    },

    async move(
      stream: string,
      group: string,
      moves: readonly StreamMove[],
      options: StreamGroupOptions = {},
    ): Promise<boolean> {
      return decodeStreamChanged(await command(stream, 'move', moveArgs(stream, group, moves, options), options))
    },

    async bury(
      stream: string,
      group: string,
      event: StreamEvent,
      why: { readonly attempts: number; readonly reason: string; readonly move?: StreamMove | undefined },
      options: StreamGroupOptions = {},
    ): Promise<boolean> {
      const { sequence, key, id, value } = event
      const reason = utf8(why.reason).slice(0, streamLimits.reasonBytes)
      const burial = { sequence, attempts: requireNumber(why.attempts, 'attempts'), reason }
      const move = why.move && checkMove(why.move)
      const args = encodeBuryArgs({ ...groupOf(stream, group, options), move, event: { key, id, value, burial } })
      return decodeStreamChanged(await command(stream, 'bury', args, options))
    },

    async rewind(stream: string, group: string, to: number | 'end', options?: RequestOptions): Promise<number> {
      requestRules.check(options, 'rewind')
      const next = to === 'end' ? 0 : Math.max(1, requireNumber(to, 'to'))
      const args = encodeGroupAt(streamBytes(stream), groupBytes(group), next)
      return new ByteReader(await command(stream, 'rewind', args, options)).uint()
    },

    async retainBacklog(
      stream: string,
      group: string,
      isRetained: boolean,
      options?: RequestOptions,
    ): Promise<boolean> {
      requestRules.check(options, 'retainBacklog')
      const args = encodeGroupAt(streamBytes(stream), groupBytes(group), Number(checkRetained(isRetained)))
      return decodeStreamChanged(await command(stream, 'retainBacklog', args, options))
    },

    async protect(stream: string, group: string, isRetained: boolean, options?: RequestOptions): Promise<boolean> {
      requestRules.check(options, 'protect')
      const bits = backlogBits.protected | (checkRetained(isRetained) ? backlogBits.retained : 0)
      const args = encodeGroupAt(streamBytes(stream), groupBytes(group), bits)
      try {
        return decodeStreamChanged(await command(stream, 'retainBacklog', args, options))
      } catch (error) {
        throw explainProtectionError(error, 'protecting a group')
      }
    },

    retryLetter: (...given) => settleLetter('retryLetter', ...given),
    discardLetter: (...given) => settleLetter('discardLetter', ...given),

    async waitingKeys(
      stream: string,
      group: string,
      partition: number,
      options?: ReadOptions,
    ): Promise<StreamWaitingKeys> {
      readRules.check(options, 'waitingKeys')
      const args = encodeGroupAt(streamBytes(stream), groupBytes(group), requireNumber(partition, 'partition'))
      const payload = await engine.query('nitro streams', 'waitingKeys', args, options).catch((error: unknown) => {
        throw explainStreamError(error, stream)
      })
      return decodeWaitingKeys(payload)
    },

    async set(stream: string, settings: Partial<StreamSettings>, options?: RequestOptions): Promise<StreamSettings> {
      const args = encodeStreamSet(streamBytes(stream), checkSettings(settings, 'set'))
      return decodeStreamSettings(await command(stream, 'set', args, options))
    },

    async remove(stream: string, options: RequestOptions & { readonly group?: string } = {}): Promise<boolean> {
      // A group name passed here by mistake must not remove the whole stream.
      checkObject(options, 'the second argument of remove()', "{ group: 'billing' }")
      streamRemoveRules.check(options, 'remove')
      const { group } = options
      const args = encodeStreamRemove(streamBytes(stream), group === undefined ? emptyBytes : groupBytes(group))
      return decodeStreamChanged(await command(stream, 'remove', args, options))
    },

    async status(
      stream: string,
      options: ReadOptions & { readonly group?: string } = {},
    ): Promise<StreamStatus | undefined> {
      streamStatusRules.check(options, 'status')
      const name = streamBytes(stream)
      const group = options.group === undefined ? emptyBytes : groupBytes(options.group)
      const groups: StreamStatus['groups'][number][] = []
      for (let after = emptyBytes; ;) {
        const args = encodeStreamStatus(name, group, after)
        const facts = decodeStreamFacts(await engine.query('nitro streams', 'jobStatus', args, options), true)
        if (facts === undefined) return undefined
        const { settings, found, more, delayed = 0, ...row } = facts
        for (const { rewoundAt = 0, ...one } of found) {
          groups.push({ name: text(one.name), places: one.places, ...(rewoundAt > 0 && { rewoundAt }) })
        }
        const last = found.at(-1)
        if (!more || last === undefined) return { name: stream, ...row, delayed, ...settings, groups }
        after = last.name
      }
    },

    async *list(options: ReadOptions & { readonly prefix?: string } = {}): AsyncIterable<StreamInfo> {
      streamListRules.check(options, 'list')
      const prefix = toBytes(options.prefix ?? '', 'prefix')
      const pacer = new Pacer(ports)
      for (let after = emptyBytes; ;) {
        const args = encodeStreamList(prefix, after, 0)
        const { streams, more } = decodeStreams(await engine.query('nitro streams', 'jobList', args, options), true)
        for (const { name, delayed = 0, ...row } of streams) {
          if (pacer.isDue()) await pacer.turn()
          yield { name: text(name), ...row, delayed }
        }
        const last = streams.at(-1)
        if (!more || last === undefined) return
        after = last.name
      }
    },
  }
}

function checkRetained(isRetained: unknown): boolean {
  if (typeof isRetained === 'boolean') return isRetained
  throw new NitroError('InvalidArgument', 'isRetained must be true or false')
}

function checkSettings(settings: Partial<StreamSettings>, method: string): StreamSettings {
  streamSettingsRules.check(settings, method)
  checkObject(settings, 'the settings', '{ partitions: 8 }')
  return {
    partitions: checkNumber(settings.partitions, 'partitions'),
    retainBytes: checkNumber(settings.retainBytes, 'retainBytes'),
    retainMs: checkNumber(settings.retainMs, 'retainMs'),
  }
}

function eventOf({ burial, key, id, trace, ...event }: PlacedRecord, partitions: number): StreamEvent {
  return {
    ...event,
    key,
    id,
    partition: partitionOf(key, event.sequence, partitions),
    burial: burial && { ...burial, reason: text(burial.reason) },
    ...(trace && { traceContext: text(trace) }),
  }
}

function withTracesBit(partitions: Uint8Array): Uint8Array {
  // An empty set stands for all partitions.
  const bits = new Uint8Array(tracesPartition / 8 + 1).fill(0xff)
  bits.set(partitions)
  return bits.fill(1, -1)
}

function partitionBits(partitions: readonly number[]): Uint8Array {
  checkList(partitions, 'partitions', '[0, 3]')
  if (partitions.length === 0) return emptyBytes
  const bits = new Uint8Array(streamLimits.partitions / 8)
  for (const partition of partitions) {
    if (requireNumber(partition, 'partition') >= streamLimits.partitions) {
      throw new NitroError('InvalidArgument', `there is no partition ${partition}`)
    }
    bits[partition >> 3] = (bits[partition >> 3] as number) | (1 << (partition & 7))
  }
  return bits
}
