/**
 * Service discovery through etcd. Each instance is a key on its app's lease: PREFIX NAMESPACE `/services/` SERVICE `/`
 * ID, with JSON as its value. Callers read the keys of a service, and then watch them.
 *
 * In the JSON gateway, bytes are in base64, 64-bit numbers are strings, and empty members are left out.
 */
import { NitroError, isNitroError } from '../../../../../base/index.ts'
import { onAbort, pause } from '../../../../waiting/index.ts'
import { hostAndPort, wrongAddress } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { secretOf, tlsOf } from '../../adapters/parameters.ts'
import { requireTlsChoice } from '../../adapters/plain-text.ts'
import type { Discovery, Instance } from '../discovery.ts'
import { parseEntryKey } from '../entry.ts'
import { systemHttp } from '../registry/http.ts'
import type { Http } from '../registry/http.ts'
import { logIgnored } from '../registry/ignored.ts'
import type { Ignore } from '../registry/ignored.ts'
import { instanceOf, parseOrSkip } from '../registry/instance-json.ts'
import type { Registry, RegistryLease } from '../registry/registry.ts'
import { registryDiscovery } from '../registry/source.ts'
import { EtcdClient } from './client.ts'

const defaultPort = 2379
/** How often a watch is compared with the keys. A watch on a connection that has silently died reports nothing. */
const verifyMs = 5_000
/** etcd's default limit for the operations of one transaction. */
const operationsMax = 128

interface KeyValue {
  readonly key: string
  readonly value?: string
  readonly mod_revision: string
}

interface RangeAnswer {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly KeyValue[]
  readonly count?: string
}

interface WatchMessage {
  readonly result?: {
    readonly events?: readonly { readonly type?: string; readonly kv: KeyValue }[]
    readonly canceled?: boolean
    readonly cancel_reason?: string
    readonly compact_revision?: string
  }
  readonly error?: { readonly message?: string }
}

/** The keys under a prefix at one revision. A key whose value is no instance maps to undefined. */
interface Mirror {
  readonly range: { readonly key: string; readonly range_end: string }
  readonly host: string
  readonly entries: Map<string, Instance | undefined>
  revision: bigint
}

/** Makes the adapter for an `etcd://` address. */
export async function etcdDiscovery(
  address: AdapterAddress,
  context: AdapterContext,
  openHttp: () => Http = systemHttp,
): Promise<Discovery> {
  if ((address.user === undefined) !== ((await secretOf(address, 'password', context)) === undefined))
    throw wrongAddress(address, 'a user and a password go together, as in etcd://USER:PASSWORD@HOST')
  requireTlsChoice(address)
  await tlsOf(address, context)
  const given = address.hosts.map((one) => hostAndPort(one, defaultPort))
  const hosts = given.length === 0 ? [`127.0.0.1:${defaultPort}`] : given
  const root = address.path.replace(/\/$/, '') || 'nitrostate'
  return registryDiscovery(({ namespace }) => {
    const prefix = `/${root}/${namespace}/services/`
    return new EtcdRegistry(new EtcdClient(address, context, prefix, hosts, openHttp()), prefix, context)
  })
}

class EtcdRegistry implements Registry {
  private readonly client: EtcdClient
  private readonly prefix: string
  private readonly context: AdapterContext
  private readonly ignore: Ignore

  constructor(client: EtcdClient, prefix: string, context: AdapterContext) {
    this.client = client
    this.prefix = prefix
    this.context = context
    this.ignore = logIgnored(context.logger)
  }

  /** Every watch begins with a fresh read, so compaction and restores from snapshots need no special care. */
  async *watch(service: string, signal: AbortSignal): AsyncGenerator<readonly Instance[]> {
    for (;;) {
      const mirror = await this.read(`${this.prefix}${service}/`, signal)
      yield instancesIn(mirror)
      yield* this.changes(mirror, signal)
    }
  }

  async list(signal: AbortSignal): Promise<readonly Instance[]> {
    return instancesIn(await this.read(this.prefix, signal))
  }

  async register(instances: readonly Instance[], ttlMs: number, signal: AbortSignal): Promise<RegistryLease> {
    const { ID } = (await this.client.call<{ ID: string }>('lease/grant', { TTL: ttlMs / 1000 }, signal)).value
    const lease: RegistryLease = {
      renew: (stop) => this.renew(ID, instances.length, stop),
      revoke: async (stop) => void (await this.client.call('lease/revoke', { ID }, stop)),
    }
    const puts = instances.map(({ service, id, address, user, version, metadata }) => {
      const value = JSON.stringify({ address, user, version, metadata })
      return { request_put: { key: toBase64(`${this.prefix}${service}/${id}`), value: toBase64(value), lease: ID } }
    })
    try {
      for (let at = 0; at < puts.length; at += operationsMax)
        await this.client.call('kv/txn', { success: puts.slice(at, at + operationsMax) }, signal)
    } catch (error) {
      if (isNitroError(error) && !error.retryable) await lease.revoke(signal).catch(() => undefined)
      throw error
    }
    return lease
  }

  close(): void {
    this.client.close()
  }

  private async renew(ID: string, keyCount: number, signal: AbortSignal): Promise<void> {
    const kept = await this.client.call<WatchMessage>('lease/keepalive', { ID }, signal)
    if (kept.value.result === undefined) throw ended('did not renew the lease', kept.value.error?.message)
    // A lease that has expired has no keys. Somebody may also have deleted a key of a lease that lives on.
    const { value } = await this.client.call<{ keys?: string[] }>('lease/timetolive', { ID, keys: true }, signal)
    if (value.keys?.length !== keyCount) throw new NitroError('Unavailable', 'etcd has lost a key of this app')
  }

  private async read(prefix: string, signal: AbortSignal): Promise<Mirror> {
    // The prefix ends with a slash, and 0 is the next character.
    const range = { key: toBase64(prefix), range_end: toBase64(`${prefix.slice(0, -1)}0`) }
    const { host, value } = await this.client.call<RangeAnswer>('kv/range', range, signal)
    const entries = new Map((value.kvs ?? []).map((one) => [one.key, this.decode(one)]))
    return { range, host, entries, revision: BigInt(value.header.revision) }
  }

  /** Applies events to the mirror. Returns when it has to be read again. */
  private async *changes(mirror: Mirror, signal: AbortSignal): AsyncGenerator<readonly Instance[]> {
    signal.throwIfAborted()
    const stop = new AbortController()
    const detach = onAbort(signal, () => stop.abort(signal.reason))
    const outdated = new NitroError('Cancelled', 'the watch has missed a change')
    this.untilDifferent(mirror, stop.signal).then(
      () => stop.abort(outdated),
      (error: unknown) => stop.abort(error),
    )
    try {
      const request = { ...mirror.range, start_revision: String(mirror.revision + 1n) }
      for await (const { result, error } of this.client.watch<WatchMessage>(mirror.host, request, stop.signal)) {
        if (Number(result?.compact_revision ?? 0) > 0) return
        if (result === undefined || result.canceled === true)
          throw ended('has ended the watch', error?.message ?? result?.cancel_reason)
        for (const { type, kv } of result.events ?? []) {
          if (type === 'DELETE') mirror.entries.delete(kv.key)
          else mirror.entries.set(kv.key, this.decode(kv))
          mirror.revision = BigInt(kv.mod_revision)
        }
        if (result.events !== undefined) yield instancesIn(mirror)
      }
      throw ended('has ended the watch', undefined)
    } catch (error) {
      if (error !== outdated) throw error
    } finally {
      detach()
      stop.abort()
    }
  }

  /** Resolves when etcd has keys that the mirror lacks, or the other way round. Rejects if etcd does not answer. */
  private async untilDifferent(mirror: Mirror, signal: AbortSignal): Promise<void> {
    for (;;) {
      await pause(this.context.scheduler, verifyMs, signal)
      signal.throwIfAborted()
      const { revision } = mirror
      // The filter applies to the keys of the answer, but not to its count.
      const request = { ...mirror.range, keys_only: true, min_mod_revision: String(revision + 1n) }
      const { kvs = [], count = 0 } = (await this.client.call<RangeAnswer>('kv/range', request, signal)).value
      if (mirror.revision === revision && (kvs.length > 0 || Number(count) !== mirror.entries.size)) return
    }
  }

  private decode({ key, value = '' }: KeyValue): Instance | undefined {
    const text = fromBase64(key)
    const place = parseEntryKey(this.prefix, text)
    const instance = place && instanceOf(place.service, place.id, parseOrSkip(fromBase64(value)))
    if (instance === undefined) this.ignore(place?.service ?? '', text, 'it is not the JSON of an instance')
    return instance
  }
}

function instancesIn({ entries }: Mirror): readonly Instance[] {
  return [...entries.values()].filter((one) => one !== undefined)
}

function ended(what: string, why: string | undefined): NitroError {
  return new NitroError('Unavailable', `etcd ${what}${why === undefined ? '' : ` (${why})`}`)
}

function toBase64(text: string): string {
  return Buffer.from(text).toString('base64')
}

function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString()
}
