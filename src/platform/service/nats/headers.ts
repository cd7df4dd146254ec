/**
 * Carries any text in the headers of NATS, which have the syntax of HTTP's. Other characters than printable ASCII are
 * percent-encoded, so that no text ends its line, loses its spaces, or looks like one of the server's own headers.
 */
import { text, utf8 } from '../../../../base/index.ts'

export type HeaderList = readonly (readonly [name: string, value: string])[]

export function escapeHeader(plain: string): string {
  return plain.replaceAll(/[^!-$&-9;-~]+/g, (run) =>
    Array.from(utf8(run), (byte) => `%${byte.toString(16).padStart(2, '0').toUpperCase()}`).join(''),
  )
}

/** A percent sign that begins no escape stays, since other programs may have written it. */
export function unescapeHeader(escaped: string): string {
  return escaped.replaceAll(/(?:%[\dA-F]{2})+/gi, (run) =>
    text(Uint8Array.from(run.slice(1).split('%'), (digits) => Number.parseInt(digits, 16))),
  )
}

/** The names are put in lowercase, and the server's own have capitals. */
export function escapeHeaders(headers: ReadonlyMap<string, string>): HeaderList {
  return [...headers].map(([name, value]) => [escapeHeader(name.toLowerCase()), escapeHeader(value)])
}

/** Leaves out the headers of NATS itself. */
export function unescapeHeaders(headers: HeaderList): Map<string, string> {
  const own = headers.filter(([name]) => !name.startsWith('Nats-'))
  return new Map(own.map(([name, value]) => [unescapeHeader(name).toLowerCase(), unescapeHeader(value)]))
}

/** The server appends its headers to those of a stored message, so the last one counts. */
export function headerOf(headers: HeaderList, name: string): string | undefined {
  return headers.findLast((header) => header[0] === name)?.[1]
}

/** Parses the block of headers that JetStream's API returns with a message. */
export function parseHeaders(block: string): HeaderList {
  return block
    .split('\r\n')
    .slice(1)
    .flatMap((line) => {
      const at = line.indexOf(':')
      return at < 0 ? [] : [[line.slice(0, at), line.slice(at + 1).trim()] as const]
    })
}
