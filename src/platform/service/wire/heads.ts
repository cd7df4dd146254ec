/**
 * Encodes the heads of calls between apps (endpoint, timeout, headers and idempotency key) and their response headers.
 * The layout is in `docs/reference/protocol.md`.
 *
 * Most calls on a connection go to a few endpoints. Each endpoint gets a number on first use, so that later heads take
 * only a few bytes and its names are not decoded again.
 */
import { NitroError, type ByteReader, type ByteWriter, utf8 } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import type { CallHead } from './inbound-call.ts'

/** The size limit for the names and headers of a call, and for the headers of a response. */
export const headBytesMax: number = 64 * 1024
/** How many endpoints a connection can number. Further ones are spelled out in each call. */
const routesMax = 256
/** Endpoints with longer names get no number, so that numbers cost the other end little memory. */
const routeCharsMax = 512

const flags = { input: 1, timeout: 2, headers: 4, key: 8, unaryTimeout: 16 } as const
const flagsMax = 31

/** Marks the JSON of a Connect client. */
export const protoJsonHeader = 'nitrostate-protojson'

/** An answer without headers needs no map of its own. */
export const noHeaders: Headers = new Map()

interface Route {
  readonly service: string
  readonly endpoint: string
  readonly codec: string
}

/** Writes the heads of one link's calls. */
export class HeadWriter {
  private readonly routes = new Map<string, (Route & { readonly number: number })[]>()
  private count = 0

  /** Appends a head. Throws `RequestTooLarge`, and has written nothing then. */
  write(writer: ByteWriter, head: CallHead, hasInput: boolean): void {
    const { headers, timeoutMs, idempotencyKey } = head
    checkHead(head)
    const hasTimeout = timeoutMs !== undefined && timeoutMs < Number.MAX_SAFE_INTEGER
    let bits = hasInput ? flags.input : 0
    if (hasTimeout) bits |= flags.timeout
    if (hasTimeout && head.isTimeoutUnary === true) bits |= flags.unaryTimeout
    if (headers.size > 0) bits |= flags.headers
    if (idempotencyKey !== undefined) bits |= flags.key
    writer.u8(bits)
    if (hasTimeout) writer.uint(Math.max(0, Math.ceil(timeoutMs)))
    if (headers.size > 0) writeHeaders(writer, headers)
    if (idempotencyKey !== undefined) writer.string(idempotencyKey)
    // Last, so that names get a number only if all else could be written.
    this.route(writer, head)
  }

  private route(writer: ByteWriter, head: CallHead): void {
    const { service, endpoint, codec } = head
    let routes = this.routes.get(endpoint)
    if (routes !== undefined) {
      for (const one of routes) {
        if (one.service === service && one.codec === codec) return writer.uint(one.number)
      }
    }
    let number = 0
    if (this.count < routesMax && service.length + endpoint.length + codec.length <= routeCharsMax) {
      number = ++this.count
      if (routes === undefined) {
        routes = []
        this.routes.set(endpoint, routes)
      }
      routes.push({ service, endpoint, codec, number })
    }
    writer.uint(number)
    writer.string(service)
    writer.string(endpoint)
    writer.string(codec)
  }
}

/** Reads the heads of one link's calls. */
export class HeadReader {
  /** Indexed by route number. 0 is reserved for unnumbered endpoints. */
  private readonly routes: (Route | undefined)[] = [undefined]
  /** Whether the last head was of a call with one input. */
  hasInput = false

  /** Throws `MalformedFrame`. */
  read(reader: ByteReader): CallHead {
    const start = reader.at
    const bits = reader.u8()
    const isTimeoutUnary = (bits & flags.unaryTimeout) === 0 ? undefined : true
    if (bits > flagsMax || (isTimeoutUnary && (bits & flags.timeout) === 0)) throw malformed(`flags ${bits}`)
    this.hasInput = (bits & flags.input) !== 0
    const timeoutMs = (bits & flags.timeout) === 0 ? undefined : reader.uint()
    const headers = (bits & flags.headers) === 0 ? noHeaders : readHeaders(reader)
    const idempotencyKey = (bits & flags.key) === 0 ? undefined : reader.string()
    const { service, endpoint, codec } = this.route(reader)
    if (reader.at - start > headBytesMax) throw malformed(`a head of ${reader.at - start} bytes`)
    return { service, endpoint, codec, headers, timeoutMs, isTimeoutUnary, idempotencyKey }
  }

  private route(reader: ByteReader): Route {
    const number = reader.uint()
    const known = this.routes[number]
    if (known !== undefined) return known
    const route = { service: reader.string(), endpoint: reader.string(), codec: reader.string() }
    if (number === 0) return route
    const chars = route.service.length + route.endpoint.length + route.codec.length
    if (number !== this.routes.length || number > routesMax || chars > routeCharsMax) throw malformed('number of names')
    this.routes.push(route)
    return route
  }
}

/** Appends headers; those of an answer must have been checked by {@link checkHeaders}. */
export function writeHeaders(writer: ByteWriter, headers: Headers): void {
  writer.uint(headers.size)
  if (headers.size === 0) return
  for (const [name, value] of headers) {
    writer.string(name)
    writer.string(value)
  }
}

/** Throws `MalformedFrame`. */
export function readHeaders(reader: ByteReader): Headers {
  const count = reader.uint()
  if (count === 0) return noHeaders
  const start = reader.at
  const headers = new Map<string, string>()
  for (let i = 0; i < count; i++) {
    headers.set(reader.string(), reader.string())
    if (reader.at - start > headBytesMax) throw malformed('headers that are too long')
  }
  return headers
}

function checkHead(head: CallHead): void {
  const { service, endpoint, codec, headers, idempotencyKey } = head
  checkSize([service, endpoint, codec, idempotencyKey ?? ''], headers)
}

/** Throws `RequestTooLarge` for headers that are too long to be sent. */
export function checkHeaders(headers: Headers): void {
  if (headers.size > 0) checkSize([], headers)
}

/** What the numbers in a head, and the length before each text, take at most. */
const numbersBytesMax = 32
const lengthBytesMax = 3

function checkSize(names: readonly string[], headers: Headers): void {
  let most = numbersBytesMax
  for (const name of names) most += 3 * name.length + lengthBytesMax
  for (const [name, value] of headers) most += 3 * (name.length + value.length) + 2 * lengthBytesMax
  if (most <= headBytesMax) return
  let bytes = numbersBytesMax
  for (const text of [...names, ...[...headers].flat()]) bytes += utf8(text).length + lengthBytesMax
  if (bytes <= headBytesMax) return
  throw new NitroError('RequestTooLarge', `names and headers of ${bytes} bytes are above the limit of ${headBytesMax}`)
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `malformed call: ${what}`)
}
