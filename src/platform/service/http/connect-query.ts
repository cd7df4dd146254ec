/**
 * Reads the input of a service call from the query string of a Connect GET request
 * (https://connectrpc.com/docs/protocol#unary-get-request).
 */
import { invalid } from './errors.ts'
import { codecNamed } from './input.ts'
import type { CodecTypes, Input } from './input.ts'
import { andThen } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { Decompressor } from './decompress.ts'

const codecNames: Readonly<Record<string, string>> = { json: 'json', proto: 'protobuf' }

/** Whether a query is in this form, and not the fields of the input. */
export function isConnectQuery(query: string): boolean {
  return query.includes('encoding=') && query.includes('message=') && new URLSearchParams(query).get('connect') === 'v1'
}

/** The message in a query. Throws `InvalidArgument`. */
export function connectQueryInput(
  query: string,
  codecs: readonly CodecTypes[],
  decompressor: Decompressor,
): MaybePromise<Input> {
  const fields = new URLSearchParams(query)
  const encoding = fields.get('encoding') ?? ''
  const name = Object.hasOwn(codecNames, encoding) ? codecNames[encoding] : undefined
  if (name === undefined) throw invalid(`encoding is json or proto, not ${JSON.stringify(encoding)}`)
  const message = fields.get('message') ?? ''
  const bytes = Buffer.from(message, fields.get('base64') === '1' ? 'base64url' : 'utf8')
  const codec = codecNamed(codecs, name)
  return andThen(decompressor.body(bytes, fields.get('compression') ?? undefined), (whole) => ({
    codec,
    bytes: whole,
  }))
}
