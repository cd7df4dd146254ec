/** The decoded headers of an HTTP/2 request, with validation of their names and values. */

/** The overhead of a table entry, in addition to its name and value (RFC 7541, section 4.1). */
const overheadBytes = 32

/** Names are in lower case; a colon begins the names that HTTP/2 itself defines (RFC 9113, section 8.2.1). */
const namePattern = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/
const valuePattern = /^(?:[^\0\r\n\t ](?:[^\0\r\n]*[^\0\r\n\t ])?)?$/

/** One header. Many lists of a connection may share it. */
export class HeaderField {
  readonly name: string
  /** The bytes as a Latin-1 string. */
  readonly value: string
  readonly sizeBytes: number
  /** Whether name and value have only the characters that are allowed. */
  readonly isValid: boolean

  constructor(name: string, value: string) {
    this.name = name
    this.value = value
    this.sizeBytes = name.length + value.length + overheadBytes
    this.isValid = namePattern.test(name) && valuePattern.test(value)
  }
}

/** The headers of a request. Requests with equal headers may share a list. */
export class HeaderList {
  readonly fields: readonly HeaderField[]
  /** Whether there were more headers than the limit allows; the others are not in the list. */
  readonly isCut: boolean
  /** A value that the user of the list derives from it, once for all requests that share the list. */
  derived: unknown = undefined
  /** A value that the connection derives from the list, in the same way. */
  request: unknown = undefined

  constructor(fields: readonly HeaderField[], isCut = false) {
    this.fields = fields
    this.isCut = isCut
  }

  /** The first value of a name, which must be given in lower case. */
  get(name: string): string | undefined {
    for (const field of this.fields) if (field.name === name) return field.value
    return undefined
  }
}
