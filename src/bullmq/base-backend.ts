/**
 * The names and the life of a backend. BullMQ's interface is long, so the backend is built in four layers: this one, reading,
 * producing and working.
 */
import { EventEmitter } from 'node:events'
import { hostname } from 'node:os'
import type { KeysMap, QueueEventsOptions, WorkerOptions } from 'bullmq'
import { isNitroError, systemRandom, hex } from '../../base/index.ts'
import { atMost, pause } from '../waiting/index.ts'
import type { Connection, Lane } from './connection.ts'
import { type Subject, errorOf } from './errors.ts'
import { QueueKeys, isRefusal } from './program/codec.ts'
import type { AnswerOf, ArgsOf, OperationName } from './program/index.ts'

/** A listener is a `QueueEvents`. Only producers have a deadline. */
export type Role = 'producer' | 'worker' | 'listener'

/** The options of BullMQ's classes that concern a backend. `connection` is never read. */
export type BackendOptions = Partial<Omit<WorkerOptions, 'connection'> & Pick<QueueEventsOptions, 'lastEventId'>>

/** A client stays listed for three times as long. */
const listingRenewalMs = 10_000

/** How long a close waits for the calls that have no deadline. */
const closeWaitMs = 1000

export abstract class BaseBackend extends EventEmitter {
  readonly qualifiedName: string
  /** BullMQ's keys in Redis, of which there are none. */
  readonly keys: KeysMap = {}
  closing: Promise<void> | undefined
  protected readonly connection: Connection
  protected readonly lane: Lane
  protected readonly role: Role
  protected readonly options: BackendOptions
  protected readonly prefix: string
  protected readonly layout: QueueKeys
  /** Resolves when the client has been listed, or that has failed. */
  protected listed: Promise<unknown> | undefined
  private readonly name: string
  private disconnection: AbortController | undefined
  private listing: { readonly id: string; description: string } | undefined

  constructor(connection: Connection, name: string, options: BackendOptions, role: Role) {
    super()
    this.connection = connection
    this.lane = role === 'producer' ? connection.withDeadline : connection.withoutDeadline
    this.role = role
    this.options = options
    this.name = name
    this.prefix = options.prefix ?? 'bull'
    this.qualifiedName = `${this.prefix}:${name}`
    this.layout = new QueueKeys(this.qualifiedName)
  }

  /** Aborts when the backend is disconnected or closed. */
  protected get disconnected(): AbortSignal {
    return (this.disconnection ??= new AbortController()).signal
  }

  async waitUntilReady(): Promise<void> {
    // A flow producer, which has no name, awaits this in each of its calls.
    await (this.name === '' ? this.connection.request(this.connection.timeoutMs, () => {}) : this.connection.cluster)
    await this.listed
  }

  close(force = false): Promise<void> {
    return (this.closing ??= this.finishCalls(force))
  }

  disconnect(): Promise<void> {
    const isListed = this.listing !== undefined && !this.disconnected.aborted
    ;(this.disconnection ??= new AbortController()).abort()
    // The listing also expires by itself.
    if (isListed) this.run('listClient', { id: this.listing?.id ?? '' }).catch(() => {})
    return Promise.resolve()
  }

  /** Lists this backend among the queue's clients, as `getWorkers` shows them. */
  async setName(name: string): Promise<void> {
    const isRenewing = this.listing !== undefined
    const id = this.listing?.id ?? hex(systemRandom.bytes(6))
    this.listing = { id, description: `id=${id} addr=${hostname()} name=${name}` }
    this.listed = this.list()
    if (!isRenewing) void this.renewListing()
    await this.listed
  }

  toKey(type: string): string {
    return `${this.qualifiedName}:${type}`
  }

  /** Prefixes and ids may contain colons, and the names of queues may not. */
  parseNodeKey(key: string): { prefix: string; queueName: string; id: string } {
    const parts = key.split(':')
    const ownLength = this.prefix.split(':').length
    // BullMQ allows an id with exactly two colons.
    const hasLongId = key.startsWith(`${this.prefix}:`) && parts.length === ownLength + 4
    const at = hasLongId ? ownLength : parts.length - 2
    return { prefix: parts.slice(0, at).join(':'), queueName: parts[at] ?? '', id: parts.slice(at + 1).join(':') }
  }

  clientName(suffix = ''): string {
    return `${this.prefix}:${Buffer.from(this.name).toString('base64')}${suffix}`
  }

  /** Runs an operation of the program on this queue, and throws its refusal. */
  protected async run<Name extends OperationName>(
    name: Name,
    args: ArgsOf<Name>,
    subject: Subject = {},
  ): Promise<AnswerOf<Name>> {
    const answer = await this.lane.batches.send(name, this.qualifiedName, args)
    if (isRefusal(answer)) throw errorOf(answer, subject)
    return answer
  }

  private async finishCalls(force: boolean): Promise<void> {
    await this.disconnect()
    const waitMs = this.role === 'producer' ? this.connection.timeoutMs : closeWaitMs
    if (!force) await atMost(this.connection.scheduler, waitMs, this.lane.batches.settled())
    this.emit('close')
  }

  /** Resolves with false once the node or client has closed. A failure stops nothing else, since the list only informs. */
  private async list(): Promise<boolean> {
    if (this.listing === undefined || this.disconnected.aborted) return false
    const failure = await this.run('listClient', this.listing).catch((error: unknown) => error)
    return !isNitroError(failure, 'Closed')
  }

  private async renewListing(): Promise<void> {
    const isOpen = await this.connection.cluster.then(
      () => true,
      () => false,
    )
    if (!isOpen) return
    do await pause(this.connection.scheduler, listingRenewalMs, this.disconnected)
    while (await this.list())
  }
}
