/** How values of calls become bytes. */

/** Which message of which endpoint is encoded: formats with a schema of their own need to know. Names are canonical. */
export interface MessagePlace {
  readonly service: string
  /** `group.method`, or `method` if the group is the service. */
  readonly endpoint: string
  readonly side: 'input' | 'output'
}

/** How the messages of calls are encoded. An app can be given more of them. */
export interface Codec {
  /** How calls between apps name it: small letters. */
  readonly name: string
  /** Media types in small letters, without parameters. Answers carry the first one. */
  readonly types: readonly string[]
  /** Throws `NotCanonical` for a value that the format does not have. */
  encode(value: unknown, place: MessagePlace): Uint8Array
  /** The bytes may be a view, and must not be kept. Throws `InvalidArgument`. */
  decode(bytes: Uint8Array, place: MessagePlace): unknown
}
