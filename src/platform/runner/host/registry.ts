/**
 * Watches the service registry so that the runner learns when a starting app has registered. An entry's id begins with
 * the start id, which the app reads from its environment.
 */
import { decodeEntry, servicesPrefix } from '../../service/codec.ts'
import type { HostPorts } from './ports.ts'
import { followKeys } from './follow-keys.ts'

type OnRegistered = (address: string) => void

interface NamespaceWatch {
  /** The callbacks by start id. */
  readonly awaited: Map<string, OnRegistered>
  readonly stop: AbortController
}

/** A namespace is followed only while an app of it starts. */
export class Registry {
  private readonly ports: HostPorts
  private readonly namespaces = new Map<string, NamespaceWatch>()

  constructor(ports: HostPorts) {
    this.ports = ports
  }

  /** Calls `found` when an entry with this start id exists. Returns a function that stops waiting. */
  waitFor(namespace: string, startId: string, isAdopted: boolean, found: OnRegistered): () => void {
    const before = this.namespaces.get(namespace)
    const awaited = before?.awaited ?? new Map<string, OnRegistered>()
    awaited.set(startId, found)
    // An adopted app may have registered before this call, so read the whole range again.
    if (before === undefined || isAdopted) {
      before?.stop.abort()
      this.follow(namespace, awaited)
    }
    return () => {
      if (!awaited.delete(startId) || awaited.size > 0) return
      this.namespaces.get(namespace)?.stop.abort()
      this.namespaces.delete(namespace)
    }
  }

  private follow(namespace: string, awaited: Map<string, OnRegistered>): void {
    const stop = new AbortController()
    this.namespaces.set(namespace, { awaited, stop })
    void followKeys(this.ports, { prefix: servicesPrefix(namespace) }, stop.signal, ({ changes }) => {
      for (const [key, entry] of changes) {
        const [, service = '', id = '', startId = ''] = /\/([^/]+)\/(([^/-]+)-[^/]*)$/.exec(key) ?? []
        const found = awaited.get(startId)
        if (found !== undefined && entry !== undefined) found(decodeEntry({ service, id }, entry.value).address)
      }
    })
  }
}
