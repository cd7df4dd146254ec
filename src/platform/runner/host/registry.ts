/**
 * Watches the service registry so that the runner learns when an app has registered, and when its entries have lapsed.
 * An entry's id begins with the start id, which the app reads from its environment.
 */
import { decodeEntry, drainMsOfEntry, servicesPrefix } from '../../service/codec.ts'
import type { HostPorts } from './ports.ts'
import { followKeys } from './follow-keys.ts'

interface AppEntry {
  readonly address: string
  readonly drainMs: number
}

/** The registrations of one process, which may have several apps. */
export interface AppWatch {
  /** Undefined until the registry has been read. While the cluster is unreachable, the last known entries. */
  entries(): readonly AppEntry[] | undefined
  close(): void
}

interface NamespaceWatch {
  /** By start id. */
  readonly listeners: Map<string, () => void>
  /** By start id and key. */
  entries: Map<string, Map<string, AppEntry>> | undefined
  readonly stop: AbortController
}

/** A namespace is followed only while an app of it runs on this host. */
export class Registry {
  private readonly ports: HostPorts
  private readonly namespaces = new Map<string, NamespaceWatch>()

  constructor(ports: HostPorts) {
    this.ports = ports
  }

  /** Calls `registered` whenever an entry with this start id is written. */
  watch(namespace: string, startId: string, registered: () => void): AppWatch {
    const watch = this.namespaces.get(namespace) ?? this.follow(namespace)
    watch.listeners.set(startId, registered)
    return {
      entries: () => watch.entries && [...(watch.entries.get(startId)?.values() ?? [])],
      close: () => {
        if (!watch.listeners.delete(startId) || watch.listeners.size > 0) return
        watch.stop.abort()
        this.namespaces.delete(namespace)
      },
    }
  }

  private follow(namespace: string): NamespaceWatch {
    const watch: NamespaceWatch = { listeners: new Map(), entries: undefined, stop: new AbortController() }
    this.namespaces.set(namespace, watch)
    void followKeys(this.ports, { prefix: servicesPrefix(namespace) }, watch.stop.signal, ({ changes, isAll }) => {
      if (isAll || watch.entries === undefined) watch.entries = new Map()
      for (const [key, entry] of changes) {
        const [, startId] = /\/([^/-]+)-[^/]*$/.exec(key) ?? []
        if (startId === undefined) continue
        const own = watch.entries.get(startId) ?? new Map<string, AppEntry>()
        const app = entry && appEntryOf(entry.value)
        if (app !== undefined) {
          watch.entries.set(startId, own.set(key, app))
          watch.listeners.get(startId)?.()
        } else if (own.delete(key) && own.size === 0) watch.entries.delete(startId)
      }
    })
    return watch
  }
}

/** A malformed entry counts as missing. */
function appEntryOf(value: Uint8Array): AppEntry | undefined {
  try {
    return { address: decodeEntry({ service: '', id: '' }, value).address, drainMs: drainMsOfEntry(value) }
  } catch {
    return undefined
  }
}
