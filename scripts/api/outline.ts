/** Decides the order, headings and anchors of a page. All pages are outlined before any is written, since they link to each other. */
import type { ApiSymbol, EntryPoint, Export, Member } from './model.ts'

export interface Page {
  readonly file: string
  readonly entry: EntryPoint
  readonly sections: readonly Section[]
}

export interface Heading {
  readonly file: string
  readonly title: string
  readonly anchor: string
}

/** The part of a page that describes one symbol. */
export interface Section extends Heading {
  readonly symbol: ApiSymbol
  readonly exported: Export | undefined
  /** The properties that fit on one line. They are shown as a list. */
  readonly properties: readonly Member[]
  /** The other members, each with its overloads. */
  readonly subsections: readonly (Heading & { readonly overloads: readonly Member[] })[]
}

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name.localeCompare(b.name, 'en')
}

export function outline(entry: EntryPoint): Page {
  const file = `${entry.specifier.replace(/^[^/]+\//, '').replaceAll('/', '-')}.md`
  const heading = headingsOf(file)
  heading(entry.specifier)
  const named = entry.symbols.map((symbol) => {
    const exported = entry.exports.find(({ id }) => id === symbol.id)
    return { symbol, exported, name: (exported ?? symbol).name }
  })
  const sections = named.toSorted(byName).map(({ symbol, exported, name }): Section => {
    const own = heading(exported?.only === 'browsers' ? `${name} in browsers` : name)
    const properties = symbol.members.filter(({ isProperty, signature }) => isProperty && !signature.includes('\n'))
    const others = symbol.members.filter((member) => !properties.includes(member))
    const subsections = Array.from(new Set(others.map((member) => member.name)), (member) => ({
      ...heading(/^[[(]/.test(member) ? name + member : `${name}.${member}`),
      overloads: others.filter((one) => one.name === member),
    }))
    return { ...own, symbol, exported, properties, subsections }
  })
  return { file, entry, sections }
}

/** Gives the headings of a page the anchors that GitHub does, which numbers the repeated ones. Call it in the page's order. */
export function headingsOf(file: string): (title: string) => Heading {
  const counts = new Map<string, number>()
  return (title) => {
    const slug = title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-')
    const count = counts.get(slug) ?? 0
    counts.set(slug, count + 1)
    return { file, title, anchor: count === 0 ? slug : `${slug}-${count}` }
  }
}
