/** Reads configuration files in YAML 1.2, with the merge keys and the booleans of YAML 1.1. */
import { LineCounter, isScalar, parseAllDocuments, visit } from 'yaml'
import type { Document } from 'yaml'
import { NitroError } from '../../../../../base/index.ts'
import { isBranch } from '../merge.ts'
import { LooseText } from '../source.ts'
import { asInJson } from './values.ts'

type Fail = (offset: number | undefined, why: string) => never

/** Throws `InvalidArgument`. */
export function readYaml(text: string, path: string): unknown {
  const lineCounter = new LineCounter()
  const fail: Fail = (offset, why) => {
    const { line, col } = lineCounter.linePos(offset ?? 0)
    throw new NitroError('InvalidArgument', `invalid YAML at line ${line}, column ${col}: ${why}`)
  }
  // The library's search for repeated keys takes quadratic time, so `check` does it.
  const options = { lineCounter, merge: true, intAsBigInt: true, prettyErrors: false, uniqueKeys: false }
  const documents = [...parseAllDocuments(text, options)]
  for (const document of documents) check(document, fail)
  const [first, second] = documents.filter(({ contents }) => !isScalar(contents) || contents.value !== null)
  if (second !== undefined) fail(second.range[0], 'a second document begins')
  return withLooseBooleans(asInJson(first?.toJS() ?? {}), path)
}

function check(document: Document, fail: Fail): void {
  // A warning, such as that of an unknown tag, means that a value would not be what its author meant.
  const [problem] = [...document.errors, ...document.warnings]
  // After a colon, messages quote the file.
  if (problem !== undefined) fail(problem.pos[0], problem.message.replace(/(?<=\w): .*/s, ''))
  const anchors = new Set<string | undefined>()
  visit(document, {
    Value: (_key, { anchor }) => void anchors.add(anchor),
    Alias(_key, { source, range }) {
      if (!anchors.has(source)) fail(range?.[0], 'an alias has no anchor; put a text that begins with * in quotes')
    },
    Map(_key, { anchor, items, range }) {
      anchors.add(anchor)
      const names = new Set<unknown>()
      for (const { key } of items) {
        if (!isScalar(key)) fail(range?.[0], 'a key is no text; put a text that begins with { in quotes')
        if (names.has(key.source) && key.source !== '<<') fail(key.range?.[0], 'a key is repeated')
        names.add(key.source)
      }
    },
  })
}

/** Only the schema or the default says whether `no` is a boolean, as in YAML 1.1, or a text such as the code of Norway. */
function withLooseBooleans(value: unknown, path: string): unknown {
  if (typeof value === 'string' && /^(?:yes|no|on|off)$/i.test(value)) return new LooseText(value, `file ${path}`)
  if (!isBranch(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withLooseBooleans(field, path)]))
}
