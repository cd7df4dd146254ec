/**
 * Measures how much more a stream can store in a cluster of NATS, with the rights of an ordinary user.
 *
 * Servers don't tell their `max_file_store`, but refuse a `max_bytes` that it does not allow. So we ask for updates that
 * also move the stream to servers that don't exist. They always fail, and their errors say whether the size would fit.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import { accountOf } from './account.ts'
import type { Account } from './account.ts'
import { apiErrors, isApiError } from './jetstream.ts'
import type { JetStream, StreamConfig, StreamInfo } from './jetstream.ts'

/** With this much room, an estimate is good enough. */
const ampleBytes = 512 << 20
/** How long the servers' limit, and an estimate, stay in use. */
const validMs = 60_000
const serverLimit = "the servers' max_file_store (an estimate, which ?check-storage=false switches off)"
const nowhere = { tags: ['nitrostate-storage-probe'] }
/** The servers' limit is found to within a thousandth, but within these bounds. */
const precision = { share: 1 / 1024, bytesMin: 16 << 10, bytesMax: 4 << 20 }

/** The sizes are those of one replica. */
export interface Room {
  readonly bytesMax: number
  readonly freeBytes: number
  /** Where `bytesMax` comes from, for an error message. */
  readonly limit: string
}

export const unlimited: Room = { bytesMax: Infinity, freeBytes: Infinity, limit: '' }

export interface ClusterStoragePorts {
  readonly clock: Clock
  readonly jetStream: Pick<JetStream, 'api'>
  /** Whether to estimate the servers' limit too. On shared or unequal servers, that can refuse appends that would fit. */
  readonly probesServers: boolean
}

interface StreamList {
  readonly total: number
  readonly limit: number
  readonly streams: readonly StreamInfo[] | null
  readonly missing?: readonly string[]
}

export class ClusterStorage {
  private readonly ports: ClusterStoragePorts
  /** The account's streams in files, as they were listed last. */
  private streams: readonly StreamInfo[] = []
  private listed = { atMs: -Infinity, accountBytes: 0 }
  /** What a server could still reserve, or a lower bound of it. */
  private unreserved = { atMs: -Infinity, bytes: 0, isExact: false }
  private last: Promise<unknown> = Promise.resolve()

  constructor(ports: ClusterStoragePorts) {
    this.ports = ports
  }

  async roomOf(name: string): Promise<Room> {
    const { jetStream } = this.ports
    const stream = await jetStream.api<StreamInfo>(`STREAM.INFO.${name}`)
    if (stream.cluster?.name === undefined) return unlimited
    const account = await accountOf(jetStream, stream.config.num_replicas)
    // NATS has reserved the storage of all streams of such an account.
    if (account.requiresMaxBytes) return unlimited
    // One measurement at a time, so that those of other streams can use its results.
    const room = this.last.then(() => this.measure(stream, account))
    this.last = room.catch(() => undefined)
    return room
  }

  private async measure(stream: StreamInfo, account: Account): Promise<Room> {
    const nowMs = this.ports.clock.monotonicMs()
    const { config } = stream
    // No server holds more than the whole account, which spares most apps the list of its streams.
    const unreserved = await this.unreservedBytes(config, account.totalBytes + ampleBytes)
    const isRecent = nowMs - this.listed.atMs < validMs
    const grownBytes = Math.max(0, account.totalBytes - this.listed.accountBytes)
    const estimate = isRecent
      ? this.serverRoom(stream, unreserved, account).freeBytes - grownBytes
      : unreserved - account.totalBytes
    if (Math.min(estimate, account.freeBytes) >= ampleBytes) return { ...unlimited, freeBytes: ampleBytes }
    this.streams = await this.list().catch((error: unknown) => {
      if (!isNitroError(error, 'Timeout')) throw error
      // The list is late while any stream of the account has no leader.
      return [stream, ...this.streams.filter((one) => one.config.name !== config.name)]
    })
    this.listed = { atMs: nowMs, accountBytes: account.totalBytes }
    const [server, own] = [this.serverRoom(stream, unreserved, account), this.accountRoom(config, account)]
    return server.freeBytes < own.freeBytes ? server : own
  }

  /** Adds up the streams, because an account learns late what it uses on other servers. */
  private accountRoom({ num_replicas: replicas }: StreamConfig, { bytesMax, isTier }: Account): Room {
    const counted = this.streams.filter(({ config }) => !isTier || config.num_replicas === replicas)
    const usedBytes = sum(counted.map(({ config, state }) => config.num_replicas * state.bytes)) / replicas
    return { bytesMax, freeBytes: bytesMax - usedBytes, limit: "the account's max_file" }
  }

  /** The room on the fullest server of a stream. What the account has reserved, but does not use, counts as free. */
  private serverRoom(stream: StreamInfo, unreserved: number, account: Account): Room {
    const mostOn = (servers: readonly string[], bytesOf: (one: StreamInfo) => number): number => {
      const on = (server: string): StreamInfo[] => this.streams.filter((one) => serversOf(one).includes(server))
      return Math.max(0, ...[...new Set(servers)].map((server) => sum(on(server).map(bytesOf))))
    }
    const bytesMax = unreserved + mostOn(this.streams.flatMap(serversOf), ({ config }) => Math.max(0, config.max_bytes))
    const freeBytes = bytesMax - mostOn(serversOf(stream), ({ state }) => state.bytes)
    // Servers that hold far more have a higher limit, and the account's limit refuses sizes with the same error.
    const isOtherLimit = freeBytes < -bytesMax / 8 || bytesMax + precisionAt(bytesMax) >= account.bytesMax
    return isOtherLimit ? unlimited : { bytesMax, freeBytes, limit: serverLimit }
  }

  /** A stream that does not answer keeps its last size. */
  private async list(): Promise<readonly StreamInfo[]> {
    const all: StreamInfo[] = []
    for (let offset = 0; ;) {
      const { total, limit, streams, missing } = await this.ports.jetStream.api<StreamList>('STREAM.LIST', { offset })
      all.push(...(streams ?? []), ...this.streams.filter(({ config }) => missing?.includes(config.name)))
      offset += limit
      if (!(offset < total)) return all.filter(({ config }) => config.storage === 'file')
    }
  }

  /** Bisects, unless more than `enough` fits. */
  private async unreservedBytes(config: StreamConfig, enough: number): Promise<number> {
    if (!this.ports.probesServers) return Infinity
    // Such a stream works on a full server. Outside a cluster, NATS would also ignore the placement and apply the update.
    if (config.num_replicas === 1) return Infinity
    const atMs = this.ports.clock.monotonicMs()
    const known = this.unreserved
    if (atMs - known.atMs < validMs && (known.isExact || known.bytes >= enough)) return known.bytes
    let high = 2 * enough
    const isExact = !(await this.fits(config, high))
    let low = isExact ? 0 : high
    while (high - low > precisionAt(low)) {
      const middle = Math.floor((low + high) / 2)
      if (await this.fits(config, middle)) low = middle
      else high = middle
    }
    // If others have reserved everything, their use of it is unknown.
    this.unreserved = { atMs, bytes: low === 0 ? Infinity : low, isExact }
    return this.unreserved.bytes
  }

  private async fits(config: StreamConfig, moreBytes: number): Promise<boolean> {
    try {
      await this.ports.jetStream.api(`STREAM.UPDATE.${config.name}`, {
        ...config,
        max_bytes: Math.max(0, config.max_bytes) + moreBytes,
        placement: nowhere,
      })
    } catch (error) {
      if (isApiError(error, apiErrors.noSpace)) return false
      if (!isApiError(error, apiErrors.noPeers) && !isNitroError(error, 'InvalidArgument')) throw error
    }
    return true
  }
}

function serversOf({ cluster }: StreamInfo): string[] {
  return [cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)].filter((name) => name !== undefined)
}

function precisionAt(bytes: number): number {
  return Math.min(Math.max(precision.share * bytes, precision.bytesMin), precision.bytesMax)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0)
}
