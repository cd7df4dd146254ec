/** Validates the headers and trailers of HTTP/2 requests (RFC 9113, section 8). */
import type { HeaderList } from './header-list.ts'

/** The result of validating a header list. */
export interface RequestFacts {
  /** The reason why the list is not a valid request; undefined if it is. */
  readonly fault: string | undefined
  /** The length of the body, if the headers announce it. */
  readonly contentBytes: number | undefined
}

/** Headers that are about a single HTTP/1 connection, and not allowed in HTTP/2. */
const hopFields = new Set(['connection', 'proxy-connection', 'keep-alive', 'transfer-encoding', 'upgrade'])
const pseudoFields = new Set([':method', ':scheme', ':authority', ':path'])

/** Checks the headers of a request, once for each list. */
export function requestFactsOf(list: HeaderList): RequestFacts {
  list.request ??= { fault: fieldFaultOf(list) ?? pseudoFaultOf(list), ...contentOf(list) } satisfies RequestFacts
  return list.request as RequestFacts
}

/** The reason why the headers after a body are not valid trailers; undefined if they are. */
export function trailersFaultOf(list: HeaderList): string | undefined {
  const pseudo = list.fields.find(({ name }) => name.startsWith(':'))
  return pseudo === undefined ? fieldFaultOf(list) : `there is ${pseudo.name} in the trailers`
}

function fieldFaultOf({ fields }: HeaderList): string | undefined {
  for (const { name, value, isValid } of fields) {
    if (!isValid) return `a header may not be written so: ${JSON.stringify(name)}`
    if (hopFields.has(name) || (name === 'te' && value !== 'trailers')) return `${name} is not for HTTP/2`
  }
  return undefined
}

function pseudoFaultOf(list: HeaderList): string | undefined {
  const { fields } = list
  const found = new Set<string>()
  for (const [at, { name }] of fields.entries()) {
    if (!name.startsWith(':')) continue
    if (!pseudoFields.has(name)) return `${name} is not known`
    if (found.has(name)) return `${name} comes twice`
    if (found.size < at) return `${name} comes after other headers`
    found.add(name)
  }
  const missing = list.get(':method') === 'CONNECT' ? [':authority'] : [':method', ':scheme', ':path']
  for (const name of missing) if ((list.get(name) ?? '') === '') return `${name} is missing`
  return undefined
}

function contentOf(list: HeaderList): { fault?: string; contentBytes: number | undefined } {
  const values = list.fields.flatMap(({ name, value }) => (name === 'content-length' ? [value] : []))
  const [first] = values
  if (first === undefined) return { contentBytes: undefined }
  if (/^\d{1,15}$/.test(first) && values.every((value) => value === first)) return { contentBytes: Number(first) }
  return { fault: 'content-length is no length', contentBytes: undefined }
}
