/** Finds items by their content. To compare each item of a long array with all others would block the event loop for seconds. */
import { classOf, isObject, isPlain, isSame } from './difference.ts'

export class ByContent<Item> {
  private readonly buckets = new Map<string, { readonly item: Item; readonly content: unknown }[]>()

  constructor(items: Iterable<Item>, contentOf: (item: Item) => unknown) {
    for (const item of items) {
      const content = contentOf(item)
      addTo(this.buckets, hashOf(content), { item, content })
    }
  }

  has(content: unknown): boolean {
    return this.buckets.get(hashOf(content))?.some((one) => isSame(one.content, content)) ?? false
  }

  /** Removes and returns the first item with this content. */
  take(content: unknown): Item | undefined {
    const bucket = this.buckets.get(hashOf(content)) ?? []
    const at = bucket.findIndex((one) => isSame(one.content, content))
    return at < 0 ? undefined : bucket.splice(at, 1)[0]?.item
  }

  rest(): Item[] {
    return [...this.buckets.values()].flat().map(({ item }) => item)
  }
}

export function addTo<Item>(lists: Map<string, Item[]>, name: string, item: Item): void {
  if (!lists.has(name)) lists.set(name, [])
  lists.get(name)?.push(item)
}

/** Equal for values with the same content, whatever the order of their fields. */
function hashOf(value: unknown): string {
  // The text of a date lacks its milliseconds.
  if (isObject(value) && classOf(value) === 'Date') return String(Number(value))
  if (!isPlain(value)) return String(value)
  const fields = Object.entries(value).filter(([, part]) => part !== undefined)
  return String(fields.map(([name, part]) => `${name}:${hashOf(part)}`).sort())
}
