/**
 * Validates Yjs updates before the gateway applies them. Yjs trusts its input, and an update that throws halfway leaves
 * a `Y.Doc` broken.
 */
import * as Y from 'yjs'
import { ByteWriter, NitroError } from '../../../../base/index.ts'

/** How deep the objects and arrays of a value may be nested. */
const depthMax = 256

/** Throws unless Yjs could have written this update. */
export function checkUpdate(update: Uint8Array): void {
  const { structs, ds: deleteSet } = Y.decodeUpdate(update)
  const deletions = [...deleteSet.clients.values()].flat()
  const isValid =
    structs.every((struct, index) => follows(struct, structs[index - 1]) && isValidStruct(struct)) &&
    deletions.every(({ clock, len }) => isValidRange(clock, len))
  if (!isValid) {
    throw new NitroError('MalformedFrame', 'an update that contradicts itself, or has a value that cannot be kept')
  }
}

/** Yjs writes clients in descending order, and the structs of one client without gaps. */
function follows(struct: Y.AbstractStruct, previous: Y.AbstractStruct | undefined): boolean {
  const { client, clock } = struct.id
  if (previous === undefined) return client <= Number.MAX_SAFE_INTEGER
  if (previous.id.client === client) return clock === previous.id.clock + previous.length
  return client < previous.id.client
}

function isValidStruct(struct: Y.AbstractStruct): boolean {
  const { client, clock } = struct.id
  if (struct instanceof Y.Item && !valuesIn(struct).every((value) => isPlain(value, depthMax))) return false
  if (!isValidRange(clock, struct.length)) return false
  // A struct can't depend on itself, or on a later struct of its own client.
  return dependenciesOf(struct).every((id) => id.client !== client || id.clock < clock)
}

function isValidRange(clock: number, length: number): boolean {
  return length > 0 && Number.isSafeInteger(clock + length)
}

/** The application's values in an item, other than text and nested types. */
export function valuesIn({ content }: Y.Item): unknown[] {
  if (content instanceof Y.ContentString || content instanceof Y.ContentType) return []
  if (content instanceof Y.ContentDoc) return [content.doc.guid, content.opts]
  if (content instanceof Y.ContentFormat) return [content.key, content.value]
  return content.getContent()
}

/** Yjs reads some values that it can't write again: very deep ones, and objects to which a key `__proto__` gives another class. */
function isPlain(value: unknown, depthLeft: number): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return true
  const isData = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
  return isData && depthLeft > 0 && Object.values(value).every((inner) => isPlain(inner, depthLeft - 1))
}

/** The ids of an item's neighbours and parent. Yjs must have these before it can apply the item. */
function dependenciesOf(struct: Y.AbstractStruct): Y.ID[] {
  if (!(struct instanceof Y.Item)) return []
  return [struct.origin, struct.rightOrigin, struct.parent].filter((id) => id instanceof Y.ID)
}

/** Whether a checked update starts exactly where the document ends, and refers to nothing that the document lacks. */
export function continues(doc: Y.Doc, update: Uint8Array): boolean {
  const { structs, ds: deleteSet } = Y.decodeUpdate(update)
  // The next clock of each client, after the structs so far.
  const nextClocks = new Map<number, number>()
  const nextClockOf = (client: number): number => nextClocks.get(client) ?? Y.getState(doc.store, client)
  for (const struct of structs) {
    const { client, clock } = struct.id
    const isGap = !(struct instanceof Y.Item || struct instanceof Y.GC)
    if (isGap || clock !== nextClockOf(client)) return false
    if (dependenciesOf(struct).some((id) => id.clock >= nextClockOf(id.client))) return false
    nextClocks.set(client, clock + struct.length)
  }
  for (const [client, deletions] of deleteSet.clients) {
    if (deletions.some(({ clock, len }) => clock + len > nextClockOf(client))) return false
  }
  return true
}

/** Returns an update that deletes what a checked update deletes of the document's items, and inserts nothing. */
export function deletionsIn(doc: Y.Doc, update: Uint8Array): Uint8Array {
  const clients = [...Y.decodeUpdate(update).ds.clients].flatMap(([client, all]) => {
    const end = Y.getState(doc.store, client)
    const ranges = all.filter(({ clock }) => clock < end)
    return ranges.length === 0 ? [] : [{ client, end, ranges }]
  })
  const writer = new ByteWriter()
  const clientsWithStructs = 0
  writer.uint(clientsWithStructs)
  writer.uint(clients.length)
  for (const { client, end, ranges } of clients) {
    writer.uint(client)
    writer.uint(ranges.length)
    for (const { clock, len } of ranges) {
      writer.uint(clock)
      writer.uint(Math.min(len, end - clock))
    }
  }
  return new Uint8Array(writer.view())
}

/** Whether an update inserts nothing. It begins with the number of clients whose insertions it has. */
export function onlyDeletes(update: Uint8Array): boolean {
  return update[0] === 0
}

/** Whether a checked update carries content that it deletes itself. An editor keeps such content for undoing. */
export function hasDeletedContent(update: Uint8Array): boolean {
  const { structs, ds: deleteSet } = Y.decodeUpdate(update)
  return structs.some(
    (struct) =>
      struct instanceof Y.Item && !(struct.content instanceof Y.ContentDeleted) && Y.isDeleted(deleteSet, struct.id),
  )
}
