/**
 * The HTTP gateway's in-memory mirror of the keys under a prefix. It reads from any node, so it needs no quorum, and it
 * keeps its contents when no node answers.
 */
import { messageOf } from '../../../../../base/index.ts'
import type { Entry } from '../../../../api/index.ts'
import { type MapUpdate, followMap } from '../../../../store/index.ts'
import { pause } from '../../../../waiting/index.ts'
import { backgroundBackoff } from '../../../service/gateway.ts'
import type { GatewayPorts } from './ports.ts'

export interface MirrorOptions<T> {
  readonly prefix: string
  /** Decodes an entry whose key is PREFIX NAME or PREFIX NAME `/` REST. If it throws, the entry is skipped. */
  readonly read: (entry: Entry, name: string, rest: string) => T
  /** Called for each NAME whose entries have changed. */
  readonly changed: (name: string) => void
  readonly signal: AbortSignal
}

const nothing: ReadonlyMap<string, never> = new Map<string, never>()

export class Mirror<T> {
  /** Resolves when the keys were read for the first time. */
  readonly first: Promise<void>
  revision = 0
  private readonly options: MirrorOptions<T>
  private readonly byName = new Map<string, Map<string, T>>()

  constructor(ports: GatewayPorts, options: MirrorOptions<T>) {
    this.options = options
    this.first = new Promise((resolve) => void this.follow(ports, resolve))
  }

  /** Returns the entries of a NAME, keyed by REST. */
  of(name: string): ReadonlyMap<string, T> {
    return this.byName.get(name) ?? nothing
  }

  private async follow(ports: GatewayPorts, known: () => void): Promise<void> {
    const { prefix, signal } = this.options
    const backoff = backgroundBackoff(ports.random)
    let hasWarned = false
    while (!signal.aborted) {
      try {
        for await (const update of followMap(ports.client.store, { prefix }, { signal, consistency: 'committed' })) {
          this.take(update)
          backoff.reset()
          hasWarned = false
          known()
        }
        return
      } catch (error) {
        if (signal.aborted) return
        const facts = { keys: prefix.slice('\0n'.length), reason: messageOf(error) }
        if (!hasWarned) ports.logger.warn(facts, 'cannot follow the cluster; using cached data')
        hasWarned = true
      }
      await pause(ports.scheduler, backoff.nextMs(), signal)
    }
  }

  private take({ changes, isAll, revision }: MapUpdate): void {
    const names = new Set<string>(isAll ? this.byName.keys() : [])
    if (isAll) this.byName.clear()
    for (const [key, entry] of changes) names.add(this.set(key, entry))
    this.revision = revision
    for (const name of names) this.options.changed(name)
  }

  private set(key: string, entry: Entry | undefined): string {
    const [name = '', ...more] = key.slice(this.options.prefix.length).split('/')
    const rest = more.join('/')
    const group = this.byName.get(name) ?? new Map<string, T>()
    group.delete(rest)
    try {
      if (entry !== undefined) group.set(rest, this.options.read(entry, name, rest))
    } catch {
      // Skip malformed values: any user who may deploy can write to these keys.
    }
    if (group.size === 0) this.byName.delete(name)
    else this.byName.set(name, group)
    return name
  }
}
