/**
 * Proxies for the values of an open document, which stay valid when a rebase replaces the underlying `Doc`. An
 * application may hold `const body = note.text('body')` for hours, so the proxy looks up the current `Doc` on every
 * use.
 */
import type { Value } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import type { DocumentValues } from '../api/index.ts'

type Kind = Parameters<Doc['fence']>[0]
type AnyFunction = (...given: readonly unknown[]) => unknown
type ValueOf<Name extends keyof DocumentValues> = ReturnType<
  DocumentValues[Name] extends (name: string) => infer R ? () => R : never
>

/** The kinds of values that a map can hold, too. */
const nested: ReadonlySet<PropertyKey> = new Set<Kind>([
  'addWinsSet',
  'counter',
  'disableWinsFlag',
  'enableWinsFlag',
  'list',
  'map',
  'movableList',
  'multiValue',
  'register',
  'removeWinsSet',
  'text',
  'tree',
])

/** Returns a proxy that resolves its target through `find` on every access. */
function proxyOf<T extends object>(find: () => T): T {
  const parts = new Map<PropertyKey, unknown>()
  return new Proxy(find(), {
    get(_first, name) {
      const found = find()
      const value: unknown = Reflect.get(found, name, found)
      if (typeof value !== 'function') return value
      let part = parts.get(name)
      if (part === undefined) {
        part = (...args: readonly unknown[]): unknown => {
          const run = (): unknown => (Reflect.get(find(), name) as AnyFunction).apply(find(), [...args])
          return nested.has(name) ? proxyOf(run as () => object) : run()
        }
        parts.set(name, part)
      }
      return part
    },
  })
}

/** Provides the value accessors of a document whose `Doc` may be replaced. */
export abstract class ProxiedValues implements DocumentValues {
  private readonly known = new Map<string, object>()

  /** The document as it is at this moment. */
  protected abstract get present(): Doc

  private find<Name extends Exclude<keyof DocumentValues, 'epoch' | 'value'>>(kind: Name, name: string): ValueOf<Name> {
    const id = `${kind} ${name}`
    let found = this.known.get(id)
    if (found === undefined) {
      found = proxyOf(this.finder(kind, name))
      this.known.set(id, found)
    }
    return found as ValueOf<Name>
  }

  /** Caches a value's handle until the `Doc` is replaced. */
  private finder(kind: Exclude<keyof DocumentValues, 'epoch' | 'value'>, name: string): () => object {
    let doc: Doc | undefined
    let value: object | undefined
    return () => {
      const { present } = this
      if (value === undefined || doc !== present) {
        doc = present
        value = present[kind](name)
      }
      return value
    }
  }

  addWinsSet(name: string): ReturnType<Doc['addWinsSet']> {
    return this.find('addWinsSet', name)
  }

  counter(name: string): ReturnType<Doc['counter']> {
    return this.find('counter', name)
  }

  disableWinsFlag(name: string): ReturnType<Doc['disableWinsFlag']> {
    return this.find('disableWinsFlag', name)
  }

  enableWinsFlag(name: string): ReturnType<Doc['enableWinsFlag']> {
    return this.find('enableWinsFlag', name)
  }

  list(name: string): ReturnType<Doc['list']> {
    return this.find('list', name)
  }

  map(name: string): ReturnType<Doc['map']> {
    return this.find('map', name)
  }

  movableList(name: string): ReturnType<Doc['movableList']> {
    return this.find('movableList', name)
  }

  multiValue(name: string): ReturnType<Doc['multiValue']> {
    return this.find('multiValue', name)
  }

  register(name: string): ReturnType<Doc['register']> {
    return this.find('register', name)
  }

  removeWinsSet(name: string): ReturnType<Doc['removeWinsSet']> {
    return this.find('removeWinsSet', name)
  }

  text(name: string): ReturnType<Doc['text']> {
    return this.find('text', name)
  }

  tree(name: string): ReturnType<Doc['tree']> {
    return this.find('tree', name)
  }

  epoch(kind: Kind, name: string): number {
    return this.present.epoch(kind, name)
  }

  value(): Value {
    return this.present.value()
  }
}
