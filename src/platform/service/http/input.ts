/**
 * Converts an HTTP body or query string to the input message of a service call, and selects the codec for request and
 * response.
 */
import { isUtf8 } from 'node:buffer'
import type { Codec } from '../codecs/codec.ts'
import { BodyDecoder } from './body-text.ts'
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
    const text = withoutLineEnd(refuseNul(textOf(body, charset)))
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
  // A body that begins with ASCII characters, as JSON does, needs no conversion if it is UTF-8.
  const isPlain = charset === undefined || charset === 'utf-8' || charset === 'utf8'
  if (isPlain && first > 0x20 && first < 0x80 && second !== 0 && isUtf8(body)) return body
  const text = refuseNul(textOf(body, charset))
  return text.trim() === '' ? emptyObject : Buffer.from(text)
}

/** Strips the line ends that editors add, with the blanks around them. Newlines that belong to a form are percent-encoded. */
function withoutLineEnd(text: string): string {
  const trimmed = text.trimEnd()
  return /[\r\n]/.test(text.slice(trimmed.length)) ? trimmed : text
}

/** JSON and forms escape NUL, so a body that has it was not sent in UTF-8. Throws `InvalidArgument`. */
function refuseNul(text: string): string {
  if (text.includes('\0')) throw invalid('the body has NUL characters; send UTF-8, or name its charset in Content-Type')
  return text
}

function textOf(body: Uint8Array, charset: string | undefined): string {
  return new BodyDecoder(charset).decode(body, true)
}
