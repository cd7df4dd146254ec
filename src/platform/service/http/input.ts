/**
 * Converts an HTTP body or query string to the input message of a service call, and selects the codec for request and
 * response.
 */
import { isUtf8 } from 'node:buffer'
import { TextDecoder } from 'node:util'
import type { Codec } from '../codecs/codec.ts'
import { invalid, unsupported } from './errors.ts'
import { fieldsOf, jsonOfFields, wantsNested } from './form-fields.ts'
import { partsOf } from './multipart.ts'
import type { Target } from './targets.ts'

/** The part of a codec that the HTTP listener needs, since it does not decode messages. */
export type CodecTypes = Pick<Codec, 'name' | 'types'>

/** A message and the codec of the call. */
export interface Input {
  readonly codec: CodecTypes
  readonly bytes: Uint8Array
}

/** A lowercase media type with its parameters. */
export interface MediaType {
  readonly name: string
  readonly charset: string | undefined
  readonly boundary: string | undefined
}

export function mediaTypeOf(header: string | undefined): MediaType | undefined {
  if (header === undefined || header.trim() === '') return undefined
  if (!header.includes(';')) return { name: header.trim().toLowerCase(), charset: undefined, boundary: undefined }
  const parameter = (name: string): string | undefined => {
    const found = new RegExp(`;\\s*${name}=(?:"([^"]*)"|([^;\\s]*))`, 'i').exec(header)
    return found?.[1] ?? found?.[2]
  }
  const name = (header.split(';', 1)[0] as string).trim().toLowerCase()
  return { name, charset: parameter('charset')?.toLowerCase(), boundary: parameter('boundary') }
}

/** The codec of a media type; undefined if there is none. */
export function codecOf(codecs: readonly CodecTypes[], type: string): CodecTypes | undefined {
  const wanted = /^application\/[^/]+\+json$/.test(type) ? 'application/json' : type
  return codecs.find(({ types }) => types.includes(wanted))
}

/** The codec of this name. Throws if the app does not have it. */
export function codecNamed(codecs: readonly CodecTypes[], name: string): CodecTypes {
  const codec = codecs.find((one) => one.name === name)
  if (codec === undefined) throw unsupported(`this app has no codec ${name}: add it to the option codecs`)
  return codec
}

/** Reads a body. Throws `InvalidArgument`, or that its type is not supported. */
export function inputOf(
  body: Uint8Array,
  header: string | undefined,
  target: Target,
  codecs: readonly CodecTypes[],
): Input {
  const type = mediaTypeOf(header)
  const json = (): CodecTypes => codecNamed(codecs, 'json')
  if (type === undefined) return { codec: json(), bytes: jsonBytes(body, undefined) }
  const { input: schema } = target.about
  const { name, charset, boundary } = type
  if (name === 'application/x-www-form-urlencoded') {
    const text = withoutLineEnd(textOf(body, charset))
    // `curl -d '{"name":"alice"}'` labels JSON as a form. Real forms percent-encode braces and brackets, so they never
    // start like this. Windows shells may keep the single quotes or strip the double ones, and then the codec reports
    // the syntax error.
    if (/^\s*'?[{[]/.test(text)) return { codec: json(), bytes: Buffer.from(text) }
    return { codec: json(), bytes: Buffer.from(jsonOfFields(fieldsOf(text), schema)) }
  }
  if (name === 'multipart/form-data') {
    const bytes = Buffer.from(body.buffer, body.byteOffset, body.length)
    return { codec: json(), bytes: Buffer.from(jsonOfFields(partsOf(bytes, boundary), schema)) }
  }
  const codec = codecOf(codecs, name)
  if (codec === undefined) {
    const taken = codecs.flatMap(({ types }) => types.slice(0, 1))
    throw unsupported(
      `bodies of the type ${JSON.stringify(name)} are not taken; there are ${taken.join(', ')} and forms`,
    )
  }
  if (codec.name === 'json') return { codec, bytes: jsonBytes(body, charset) }
  if (codec.name === 'msgpack' && body.length === 0) return { codec, bytes: Uint8Array.of(0x80) }
  if (codec.name !== 'text') return { codec, bytes: body }
  const text = textOf(body, charset)
  // `fetch` labels every string body as `text/plain`, including JSON.
  const isJson = /^\s*[[{]/.test(text) && wantsNested(schema)
  return { codec: isJson ? json() : codec, bytes: Buffer.from(text) }
}

/** Reads a query. */
export function queryInput(query: string, target: Target, codecs: readonly CodecTypes[]): Input {
  return { codec: codecNamed(codecs, 'json'), bytes: Buffer.from(jsonOfFields(fieldsOf(query), target.about.input)) }
}

const emptyObject = Buffer.from('{}')

/** Converts a JSON body to UTF-8 without a byte order mark. An empty or blank body becomes `{}`. */
function jsonBytes(body: Uint8Array, charset: string | undefined): Uint8Array {
  const [first = 0, second] = body
  // JSON begins with ASCII, so a zero among the first two bytes, or a byte above 0xee, tells that this is not plain UTF-8.
  const isPlain = charset === undefined || charset === 'utf-8' || charset === 'utf8'
  if (isPlain && first > 0x20 && second !== 0 && first < 0xef && isUtf8(body)) return body
  const text = textOf(body, charset)
  return text.trim() === '' ? emptyObject : Buffer.from(text)
}

/** Strips the trailing newlines that editors add. Newlines that belong to a form are percent-encoded. */
function withoutLineEnd(text: string): string {
  let end = text.length
  while (text[end - 1] === '\n' || text[end - 1] === '\r') end--
  return text.slice(0, end)
}

/** Decodes text with the charset detected from its first bytes, or else the declared one. Throws `InvalidArgument`. */
function textOf(body: Uint8Array, charset: string | undefined): string {
  const guessed = detectCharset(body)
  const label = guessed ?? charset ?? 'utf-8'
  let decoder: TextDecoder
  try {
    decoder = new TextDecoder(label, { fatal: true })
  } catch {
    throw unsupported(`the charset ${JSON.stringify(label)} is not known; send UTF-8`)
  }
  try {
    return decoder.decode(body)
  } catch {
    const remedy =
      charset === undefined ? '; if it has another charset, name it: Content-Type: ...; charset=iso-8859-1' : ''
    throw invalid(`the body is not ${label.toUpperCase()}${remedy}`, { charset: label })
  }
}

/**
 * Detects the charset from a byte order mark. UTF-16 is also recognized without one, by the zero byte in each ASCII
 * character.
 */
export function detectCharset(body: Uint8Array): string | undefined {
  const [first, second, third] = body
  if (first === 0xef && second === 0xbb && third === 0xbf) return 'utf-8'
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && body.length % 2 === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && body.length % 2 === 0)) return 'utf-16be'
  return undefined
}
