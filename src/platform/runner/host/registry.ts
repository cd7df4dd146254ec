/** Finds the entries of starting apps. The id of an entry begins with the name of the start, which the app has from its environment. */
import { decodeEntry, servicesPrefix } from '../../service/codec.ts'
import type { HostPorts } from './ports.ts'
import { followKeys } from './follow-keys.ts'

type Found = (address: string) => void

interface Followed {
  /** By the names of starts. */
  readonly awaited: Map<string, Found>
  readonly stop: AbortController
}

/** A namespace is followed only while an app of it starts. */
export class Registry {
  private readonly ports: HostPorts
  private readonly namespaces = new Map<string, Followed>()

  constructor(ports: HostPorts) {
    this.ports = ports
  }

  /** Calls `found` when an entry of this start is there. Returns a function that stops looking. */
  look(namespace: string, startId: string, isAdopted: boolean, found: Found): () => void {
    const before = this.namespaces.get(namespace)
    const awaited = before?.awaited ?? new Map<string, Found>()
    awaited.set(startId, found)
    // The entry of an adopted app may have gone by already.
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

  private follow(namespace: string, awaited: Map<string, Found>): void {
    const stop = new AbortController()
    this.namespaces.set(namespace, { awaited, stop })
    void followKeys(this.ports, { prefix: servicesPrefix(namespace) }, stop.signal, (changes) => {
      for (const [key, value] of changes) {
        const [, service = '', id = '', startId = ''] = /\/([^/]+)\/(([^/-]+)-[^/]*)$/.exec(key) ?? []
        const found = awaited.get(startId)
        if (found !== undefined && value !== undefined) found(decodeEntry({ service, id }, value).address)
      }
    })
  }
}
