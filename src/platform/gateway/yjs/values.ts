/**
 * The content of a Yjs document as plain values, for `doc get` and the dashboard. It runs in browsers, too. Only the
 * editors know the type of a root, so that is inferred from what the root holds.
 */
import * as Y from 'yjs'
import { isBytes } from '../../../../base/index.ts'
import type { Value, ValueMap } from '../../../../base/index.ts'
import type { StoredUpdates } from '../../../api/index.ts'
import { loadDocument } from './load.ts'

type SharedType = Y.ContentType['type']

/** Shared types may be nested deeper than the stack allows. */
const depthMax = 100
const tooDeep = '(nested too deeply to show)'

/** Returns the roots that are not empty, by name. Throws `UnsupportedFormat` for a damaged base. */
export function valuesOf(read: StoredUpdates): ValueMap {
  const roots = [...loadDocument(read).doc.share].filter(
    ([, root]) => childrenOf(root).length + entriesOf(root).length > 0,
  )
  return Object.fromEntries(roots.toSorted(byName).map(([name, root]) => [name, rootValue(root)]))
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1
}

function childrenOf(type: SharedType): Y.Item[] {
  return Y.getTypeChildren(type).filter(({ deleted }) => !deleted)
}

function entriesOf(type: SharedType): [string, Y.Item][] {
  return [...type['_map']].filter(([, { deleted }]) => !deleted)
}

function rootValue(root: SharedType): Value {
  const contents = childrenOf(root).map(({ content }) => content)
  if (contents.length === 0) return mapValue(root, depthMax)
  if (contents.some((content) => content instanceof Y.ContentString || content instanceof Y.ContentFormat)) {
    return contents.map((content) => (content instanceof Y.ContentString ? content.str : '')).join('')
  }
  const elements = contents.flatMap((content): unknown[] => content.getContent())
  return elements.every(isXml) ? elements.map((xml) => markupOf(xml, depthMax)).join('') : valueOf(elements, depthMax)
}

function mapValue(map: SharedType, depthLeft: number): Value {
  const entries = entriesOf(map).toSorted(byName)
  return Object.fromEntries(
    entries.map(([key, item]) => [key, valueOf(item.content.getContent().at(-1), depthLeft - 1)]),
  )
}

function valueOf(value: unknown, depthLeft: number): Value {
  if (typeof value !== 'object' || value === null || isBytes(value)) return (value ?? null) as Value
  if (depthLeft <= 0) return tooDeep
  if (isXml(value)) return markupOf(value, depthLeft)
  if (value instanceof Y.Text) return value.toJSON()
  if (value instanceof Y.Map) return mapValue(value, depthLeft)
  if (value instanceof Y.Array) return valueOf(value.toArray(), depthLeft)
  if (value instanceof Y.Doc) return { subdocument: value.guid }
  if (Array.isArray(value)) return value.map((one) => valueOf(one, depthLeft - 1))
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, valueOf(one, depthLeft - 1)]))
}

function isXml(value: unknown): value is Y.XmlFragment | Y.XmlText {
  return value instanceof Y.XmlFragment || value instanceof Y.XmlText
}

/** As `toString` of Yjs, which escapes nothing. */
function markupOf(xml: unknown, depthLeft: number): string {
  if (depthLeft === 0) return tooDeep
  if (xml instanceof Y.XmlText) return (xml.toDelta() as Run[]).map((run) => runMarkup(run, depthLeft)).join('')
  if (!(xml instanceof Y.XmlFragment)) return ''
  const inner = xml
    .toArray()
    .map((child) => markupOf(child, depthLeft - 1))
    .join('')
  if (!(xml instanceof Y.XmlElement)) return inner
  return element(xml.nodeName.toLowerCase(), xml.getAttributes(), inner, depthLeft)
}

/** A piece of text with the same formats, or an embed. */
interface Run {
  readonly insert: unknown
  readonly attributes?: Readonly<Record<string, unknown>>
}

/** Each format becomes an element around the text. */
function runMarkup({ insert, attributes = {} }: Run, depthLeft: number): string {
  let markup = typeof insert === 'string' ? escaped(insert) : markupOf(insert, depthLeft - 1)
  for (const [name, value] of Object.entries(attributes).toSorted(byName).toReversed()) {
    const details = typeof value === 'object' ? value : value === true ? {} : { value }
    markup = element(name, details ?? {}, markup, depthLeft)
  }
  return markup
}

function element(name: string, attributes: object, inner: string, depthLeft: number): string {
  const quoted = (text: string): string => escaped(text).replaceAll('"', '&quot;')
  const pairs = Object.entries(attributes)
    .toSorted(byName)
    .map(([key, value]) => ` ${quoted(key)}="${quoted(attributeText(valueOf(value, depthLeft - 1)))}"`)
  return `<${quoted(name)}${pairs.join('')}>${inner}</${quoted(name)}>`
}

function attributeText(value: Value): string {
  if (typeof value !== 'object' || value === null) return String(value)
  if (isBytes(value)) return `(${value.length} bytes)`
  return JSON.stringify(value, (_, one: unknown) => (typeof one === 'bigint' ? String(one) : one))
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
