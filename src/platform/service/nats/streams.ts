/**
 * Streams on JetStream. Each is a stream of NATS with a subject for each partition. The values of a namespace's streams
 * are in one more stream, which keeps the last message of each subject; its sequence is the value's version.
 */
import { NitroError, hex } from '../../../../base/index.ts'
import type { Clock, Logger, Random } from '../../../../base/index.ts'
import type { StreamSettings } from '../../../api/index.ts'
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import { numberOf, switchOf } from '../adapters/parameters.ts'
import type {
  EventToStore,
  StoredPage,
  StoredRange,
  StoredStream,
  StoredValue,
  StreamAdapter,
} from '../streams/adapter.ts'
import { accountOf, maxBytesFor } from './account.ts'
import { ClusterStorage } from './cluster-storage.ts'
import { Connection, emptyHeaderBytes } from './connection.ts'
import { loadClient } from './dial.ts'
import { escapeHeader, escapeHeaders } from './headers.ts'
import { Headroom } from './headroom.ts'
import { JetStream, apiErrors, isApiError, isStorageFull, unless } from './jetstream.ts'
import type { StreamConfig } from './jetstream.ts'
import { Names, digestOf } from './names.ts'
import { Reader } from './reader.ts'
import { Reserve } from './reserve.ts'
import type { ReservePorts } from './reserve.ts'
import { windowsByName } from './window.ts'
import type { Window } from './window.ts'

/** Room for 10 KiB of headers, each byte of which may be escaped as three. */
const headerBytesMax = 32 * 1024
/** About what NATS stores for a message beside its subject, headers and data. */
const overheadBytes = 64
const idLengthMax = 256
const retainBytesKey = 'nitrostate.retain-bytes'
/** The `max_bytes` that an app has chosen. Any other is an operator's, and stays as it is. */
const maxBytesKey = 'nitrostate.max-bytes'
const maxBytesMin = 256 << 10
const nsPerMs = 1e6
/** How long ids are remembered. This is the default of NATS, which keeps them in memory. */
const duplicateWindowNs = 120_000 * nsPerMs
/** A longer time does not fit into the server's 63 bits of nanoseconds. */
const ageMsMax = 9e12

export async function natsStreams(
  address: AdapterAddress,
  context: AdapterContext,
): Promise<StreamAdapter & { close(): Promise<void> }> {
  const connection = new Connection(await loadClient(address, context), address, context)
  return new NatsStreams(connection, context)
}

class NatsStreams implements StreamAdapter {
  readonly splitsLists: boolean | undefined
  private readonly replicas: number | undefined
  private readonly connection: Connection
  private readonly jetStream: JetStream
  private readonly names: Names
  private readonly reader: Reader
  private readonly random: Random
  private readonly clock: Clock
  private readonly logger: Logger
  /** By the names of their streams in NATS. */
  private readonly reserves = new Map<string, Reserve>()
  private readonly headrooms = new Map<string, Headroom>()
  private readonly storage: ClusterStorage
  private readonly windowOf: (name: string) => Window

  constructor(connection: Connection, { clock, scheduler, random, logger }: AdapterContext) {
    const { address } = connection
    this.splitsLists = switchOf(address, 'split-lists')
    this.replicas = numberOf(address, 'replicas', 1, 5)
    this.connection = connection
    this.jetStream = new JetStream(connection)
    this.names = new Names(address)
    this.reader = new Reader({ clock, scheduler, logger, connection, jetStream: this.jetStream, names: this.names })
    const probesServers = switchOf(address, 'check-storage') ?? true
    this.storage = new ClusterStorage({ clock, jetStream: this.jetStream, probesServers })
    this.random = random
    this.clock = clock
    this.logger = logger
    this.windowOf = windowsByName(clock)
  }

  connect(): Promise<void> {
    return this.jetStream.check()
  }

  close(): Promise<void> {
    return this.connection.close()
  }

  async describe(name: string): Promise<StoredStream | undefined> {
    const info = await this.jetStream.info(this.names.stream(name))
    if (info === undefined) return undefined
    const {
      'nitrostate.id': id,
      'nitrostate.partitions': partitions,
      [retainBytesKey]: retainBytes,
    } = info.config.metadata ?? {}
    if (id === undefined || partitions === undefined) {
      const advice = 'restore its metadata, remove it, or choose another ?prefix'
      throw new NitroError(
        'InvalidArgument',
        `the NATS stream ${info.config.name} lacks the metadata of NitroState: ${advice}`,
      )
    }
    const { messages: count, bytes, first_seq: first, last_seq: last } = info.state
    const { max_payload: payloadMax } = await this.connection.server()
    // If an operator has limited the stream, NATS would acknowledge a larger message, and drop it.
    const messageMax = Math.min(info.config.max_bytes > 0 ? info.config.max_bytes : Infinity, payloadMax)
    const valueBytesMax = Math.max(messageMax - headerBytesMax, Math.floor(messageMax / 2))
    return {
      name,
      id,
      partitions: Number(partitions),
      first: count === 0 ? last + 1 : first,
      next: last + 1,
      count,
      bytes,
      retainBytes: Number(retainBytes) > 0 ? Number(retainBytes) : Infinity,
      retainMs: info.config.max_age > 0 ? Math.round(info.config.max_age / nsPerMs) : Infinity,
      valueBytesMax,
    }
  }

  async create(name: string, { partitions, ...limits }: StreamSettings): Promise<void> {
    const { names } = this
    const subjects = names.events({ name, partitions }, '*')
    const metadata = { 'nitrostate.id': hex(this.random.bytes(8)), 'nitrostate.partitions': String(partitions) }
    await this.createValues(name)
    await this.createStream(limits.retainBytes, {
      name: names.stream(name),
      subjects: [subjects],
      ...retentionOf(limits, { metadata, max_age: 0, duplicate_window: duplicateWindowNs }),
      allow_direct: true,
      republish: {
        src: subjects.replace(/\*$/, '>'),
        dest: names.notices({ name, partitions }, '*').replace(/\*$/, '>'),
        headers_only: true,
      },
    })
  }

  /** Keeps the other settings, which an operator may have changed. */
  async retain({ name }: StoredStream, limits: Partial<StreamSettings>): Promise<void> {
    const config = (await this.jetStream.info(this.names.stream(name)))?.config
    if (config === undefined) throw new NitroError('NotFound', `the stream ${name} was removed`)
    const wanted = retentionOf(limits, config)
    if (wanted.metadata[retainBytesKey] === config.metadata?.[retainBytesKey] && wanted.max_age === config.max_age)
      return
    const update = (changed: NewConfig): Promise<unknown> => this.jetStream.api(`STREAM.UPDATE.${config.name}`, changed)
    const { retainBytes } = limits
    if (retainBytes === undefined || config.metadata?.[maxBytesKey] !== String(config.max_bytes)) {
      await update({ ...config, ...wanted })
      return
    }
    const most = maxBytesFor(retainBytes, await accountOf(this.jetStream, config.num_replicas))
    // NATS would drop the events beyond a lower limit.
    await this.sendSized({ ...config, ...wanted }, { retainBytes, most, least: config.max_bytes }, update)
  }

  async trim(stream: StoredStream, before: number): Promise<void> {
    // A purge knows only the name, which a later stream may have taken.
    const current = await this.describe(stream.name)
    if (current?.id !== stream.id || before <= current.first || before > current.next) return
    await this.jetStream.api(`STREAM.PURGE.${this.names.stream(stream.name)}`, { seq: before })
  }

  append(stream: StoredStream, { partition, id, value, headers, isMoved }: EventToStore): Promise<number> {
    const escaped = escapeHeader(id)
    const messageId = escaped.length > idLengthMax ? `sha256:${digestOf(id)}` : escaped
    const all = [['Nats-Msg-Id', messageId] as const, ...escapeHeaders(headers)]
    const reserve = this.reserveOf(stream.name)
    const headroom = this.headroomOf(this.names.stream(stream.name))
    const subject = this.names.events(stream, partition)
    const bytes = all.reduce(
      (sum, [name, text]) => sum + name.length + text.length,
      overheadBytes + subject.length + value.length,
    )
    const publish = (): Promise<number> => this.jetStream.publish(subject, { data: value, headers: all })
    return this.windowOf(stream.name).write(value.length, () =>
      isMoved === true
        ? reserve.using('event', () => headroom.admit('moved', bytes, publish))
        : headroom.admit('new', bytes, () => reserve.sparing(value.length, publish)),
    )
  }

  async read(stream: StoredStream, range: StoredRange): Promise<StoredPage> {
    const page = await this.reader.read(stream, range)
    const reserve = this.reserveOf(stream.name)
    for (const { value } of page.events) reserve.noteRead(value.length)
    return page
  }

  async remove({ name }: StoredStream, sequence: number): Promise<void> {
    const stream = this.names.stream(name)
    try {
      await this.jetStream.api(`STREAM.MSG.DELETE.${stream}`, { seq: sequence, no_erase: true })
    } catch (error) {
      // A missing message has the same code as other failures.
      if (
        !isApiError(error, apiErrors.notDeleted) ||
        (await this.jetStream.get(stream, { seq: sequence })) !== undefined
      )
        throw error
    }
  }

  async load(stream: StoredStream, key: string): Promise<StoredValue | undefined> {
    const { jetStream, names } = this
    const get = (): ReturnType<JetStream['get']> =>
      jetStream.get(names.values(stream.name).stream, { last_by_subj: names.value(stream, key) })
    const found = await get().catch((error: unknown) =>
      isApiError(error, apiErrors.noStream) ? this.createValues(stream.name).then(get) : Promise.reject(error),
    )
    return found && { value: found.data, version: found.sequence }
  }

  save(stream: StoredStream, key: string, value: Uint8Array, version: number): Promise<number | undefined> {
    const headers = [['Nats-Expected-Last-Subject-Sequence', String(version)] as const]
    const publish = (): Promise<number> =>
      this.jetStream.publish(this.names.value(stream, key), { data: value, headers })
    return unless(apiErrors.wrongSequence, this.reserveOf(stream.name).using('value', publish))
  }

  private headroomOf(stream: string): Headroom {
    let headroom = this.headrooms.get(stream)
    if (headroom === undefined) {
      headroom = new Headroom(this.clock, () => this.storage.roomOf(stream))
      this.headrooms.set(stream, headroom)
    }
    return headroom
  }

  private reserveOf(name: string): Reserve {
    const { clock, connection, names, reserves } = this
    const { stream } = names.values(name)
    let reserve = reserves.get(stream)
    if (reserve === undefined) {
      const payloadBytesMax = async (): Promise<number> => (await connection.server()).max_payload - emptyHeaderBytes
      const jetStream: ReservePorts['jetStream'] = {
        api: (subject, body) => this.jetStream.api(subject, body),
        publish: (subject, filler) =>
          this.headroomOf(stream).admit('new', filler.data.length, () => this.jetStream.publish(subject, filler)),
      }
      reserve = new Reserve({ clock, jetStream, stream, subject: names.reserve(name), payloadBytesMax })
      reserves.set(stream, reserve)
    }
    return reserve
  }

  private async createValues(name: string): Promise<void> {
    const { stream, subjects } = this.names.values(name)
    if ((await this.jetStream.info(stream)) !== undefined) return
    await this.createStream(0, { name: stream, subjects: [subjects], max_msgs_per_subject: 1, discard: 'new' })
  }

  private async createStream(retainBytes: number, given: NewConfig): Promise<void> {
    const { cluster } = await this.connection.server()
    const replicas = this.replicas ?? (cluster === undefined ? 1 : 3)
    const config = { ...given, storage: 'file', num_replicas: replicas }
    const create = (sent: NewConfig): Promise<unknown> =>
      unless(apiErrors.nameInUse, this.jetStream.api(`STREAM.CREATE.${config.name}`, sent))
    const account = await accountOf(this.jetStream, replicas)
    const sizes = { retainBytes, most: maxBytesFor(retainBytes, account), least: maxBytesMin }
    // At its limit, a stream must refuse new events, and not drop those that groups still need.
    await (account.requiresMaxBytes ? this.sendSized({ ...config, discard: 'new' }, sizes, create) : create(config))
  }

  /** Sends a configuration with ever lower `max_bytes` until it fits, because servers don't tell how much they can reserve. */
  private async sendSized(
    config: NewConfig,
    { retainBytes, most, least }: Readonly<Record<'retainBytes' | 'most' | 'least', number>>,
    send: (config: NewConfig) => Promise<unknown>,
  ): Promise<void> {
    const maxBytes = Math.max(most, least)
    try {
      await send({ ...config, max_bytes: maxBytes, metadata: { ...config.metadata, [maxBytesKey]: String(maxBytes) } })
    } catch (error) {
      if (!isStorageFull(error) || maxBytes === least) throw error
      return this.sendSized(config, { retainBytes, most: Math.floor(maxBytes / 4), least }, send)
    }
    if (retainBytes === Infinity || maxBytes > 2 * retainBytes) return
    const reason = 'appends can fail with NoSpace: lower retainBytes to a third of maxBytes, or raise max_bytes in NATS'
    this.logger.warn({ stream: config.name, retainBytes, maxBytes, reason }, 'NATS has too little storage for a stream')
  }
}

type NewConfig = Pick<StreamConfig, 'name' | 'metadata'> & Readonly<Record<string, unknown>>
type Retention = Pick<StreamConfig, 'metadata' | 'max_age' | 'duplicate_window'>

/** NATS takes no age below 100 ms, and no window for duplicates that is longer than the age. */
function retentionOf({ retainBytes, retainMs }: Partial<StreamSettings>, before: Retention): Required<Retention> {
  const maxAge = retainMs === undefined ? before.max_age : retainMs > ageMsMax ? 0 : Math.max(100, retainMs) * nsPerMs
  const window = before.duplicate_window
  const isDefault = window === Math.min(duplicateWindowNs, before.max_age || Infinity)
  return {
    metadata: { ...before.metadata, ...(retainBytes !== undefined && { [retainBytesKey]: String(retainBytes) }) },
    max_age: maxAge,
    // For 0, the server takes its default, within the age and its own limit.
    duplicate_window: isDefault ? 0 : Math.min(window, maxAge || Infinity),
  }
}
