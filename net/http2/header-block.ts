/**
 * The HPACK encoder for HTTP/2 response headers (RFC 7541). It does not use the dynamic table, so an encoded block can
 * be reused on any connection.
 */
import { staticTable } from './static-table.ts'

/** Headers to send: names, which are written in lower case, and values in Latin-1. */
export type Headers = readonly (readonly [name: string, value: string])[]

/** Headers in their encoded form. */
export type HeaderBlock = Uint8Array

/** Encodes headers. `:status` must come first. */
export function headerBlock(headers: Headers): HeaderBlock {
  const parts: Uint8Array[] = []
  for (const [name, value] of headers) {
    const whole = staticTable.findIndex((field) => field.name === name && field.value === value)
    if (whole >= 0) {
      parts.push(number(whole + 1, 0x7f, 0x80))
      continue
    }
    const known = staticTable.findIndex((field) => field.name === name)
    parts.push(number(known + 1, 0x0f, 0))
    if (known < 0) parts.push(text(name))
    parts.push(text(value))
  }
  return Buffer.concat(parts)
}

function text(value: string): Buffer {
  const bytes = Buffer.from(value, 'latin1')
  return Buffer.concat([number(bytes.length, 0x7f, 0), bytes])
}

/** Encodes a number that begins in the bits of `mask`; the other bits of the first byte are `kind` (section 5.1). */
function number(value: number, mask: number, kind: number): Uint8Array {
  if (value < mask) return Uint8Array.of(kind | value)
  const bytes = [kind | mask]
  let rest = value - mask
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 0x80)
  bytes.push(rest)
  return Uint8Array.from(bytes)
}
