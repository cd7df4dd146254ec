/** Checks, opens and folds updates. Yjs believes what it is given, and an update that throws halfway leaves a `Y.Doc` broken. */
import { isDeepStrictEqual } from 'node:util'
import * as Y from 'yjs'
import { NitroError } from '../../../base/index.ts'
import type { StoredUpdates } from '../../api/index.ts'

const depthMax = 256

/** Throws unless Yjs could have written this update. */
export function checkUpdate(update: Uint8Array): void {
  const { structs, ds } = Y.decodeUpdate(update)
  const isSpan = (clock: number, length: number): boolean => length > 0 && Number.isSafeInteger(clock + length)
  const isSound = structs.every((struct, at) => {
    const { client, clock } = struct.id
    const last = structs[at - 1]
    const isInOrder =
      last?.id.client === client ? last.id.clock + last.length === clock : client < (last?.id.client ?? 2 ** 53)
    return (
      isInOrder &&
      (!(struct instanceof Y.Item) || valuesIn(struct).every((value) => isPlain(value, depthMax))) &&
      isSpan(clock, struct.length) &&
      pastOf(struct).every((id) => id.client !== client || id.clock < clock)
    )
  })
  if (isSound && [...ds.clients.values()].flat().every(({ clock, len }) => isSpan(clock, len))) return
  throw new NitroError('MalformedFrame', 'an update that contradicts itself, or has a value that cannot be kept')
}

function valuesIn({ content }: Y.Item): unknown[] {
  if (content instanceof Y.ContentString || content instanceof Y.ContentType) return []
  if (content instanceof Y.ContentDoc) return [content.doc.guid, content.opts]
  return content instanceof Y.ContentFormat ? [content.key, content.value] : content.getContent()
}

/** Yjs reads values that it can't write again: very deep ones, and those to which a key `__proto__` gives another class. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return true
  const isData = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
  return isData && depth > 0 && Object.values(value).every((inner) => isPlain(inner, depth - 1))
}

function pastOf(struct: Y.AbstractStruct): Y.ID[] {
  return struct instanceof Y.Item
    ? [struct.origin, struct.rightOrigin, struct.parent].filter((id) => id instanceof Y.ID)
    : []
}

/** Whether a sound update goes on exactly where the document ends, and names nothing that is missing. */
export function continues({ store }: Y.Doc, update: Uint8Array): boolean {
  const { structs, ds } = Y.decodeUpdate(update)
  const ends = new Map<number, number>()
  const endOf = (client: number): number => ends.get(client) ?? Y.getState(store, client)
  for (const struct of structs) {
    const { client, clock } = struct.id
    const isGap = !(struct instanceof Y.Item || struct instanceof Y.GC)
    if (isGap || clock !== endOf(client) || pastOf(struct).some((id) => id.clock >= endOf(id.client))) return false
    ends.set(client, clock + struct.length)
  }
  return [...ds.clients].every(([client, spans]) => spans.every(({ clock, len }) => clock + len <= endOf(client)))
}

export function docOf(updates: readonly Uint8Array[]): Y.Doc {
  const doc = new Y.Doc()
  for (const update of updates) Y.applyUpdate(doc, update)
  return doc
}

/** Opens what the log has, without damaged updates, which other guests may have appended. Throws `UnsupportedFormat` for such a base. */
export function open({ base, updates }: StoredUpdates): { readonly doc: Y.Doc; readonly sound: Uint8Array[] } {
  const sound: Uint8Array[] = []
  let doc = new Y.Doc()
  for (const part of base === undefined ? updates : [base, ...updates]) {
    let isTouched = false
    try {
      checkUpdate(part.bytes)
      isTouched = true
      Y.applyUpdate(doc, part.bytes)
      sound.push(part.bytes)
    } catch (cause) {
      if (part === base)
        throw new NitroError('UnsupportedFormat', 'Yjs cannot read the base of this document', { cause })
      if (isTouched) doc = docOf(sound)
    }
  }
  return { doc, sound }
}

/** A base for all that was read. If it opens to something else, the updates are only joined, which drops nothing. */
export function folded(read: StoredUpdates): Uint8Array {
  const { doc, sound } = open(read)
  const base = Y.encodeStateAsUpdate(doc)
  const reopen = (bytes: Uint8Array): Y.Doc => open({ ...read, base: { revision: 0, bytes }, updates: [] }).doc
  if (isDeepStrictEqual(factsOf(reopen(base)), factsOf(doc))) return base
  const joined = Y.mergeUpdates(sound)
  reopen(joined)
  return joined
}

/** Only editors know of which type a root is, so `toJSON` can't tell. The list is flat, since types may be nested to any depth. */
function factsOf(doc: Y.Doc): unknown {
  const [types, facts] = [new Map<string, Y.ContentType['type']>(), new Map<string, unknown>()]
  const valuesOf = (item: Y.Item): unknown[] => {
    const { id, deleted, content } = item
    if (deleted) return []
    if (content instanceof Y.ContentString) return content.getContent()
    if (content instanceof Y.ContentType) types.set(`${id.client} ${id.clock}`, content.type)
    return content instanceof Y.ContentType ? [id] : valuesIn(item)
  }
  for (const [name, type] of doc.share) types.set(`root ${name}`, type)
  for (const [name, type] of types) {
    const entries = new Map([...type['_map']].map(([key, item]) => [key, valuesOf(item)]))
    facts.set(name, [Y.getTypeChildren(type).flatMap(valuesOf), entries])
  }
  return [Y.encodeSnapshot(Y.snapshot(doc)), facts]
}
