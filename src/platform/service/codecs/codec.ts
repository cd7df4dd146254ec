/** The `Codec` interface, which converts the messages of service calls to and from bytes. */

/** Identifies the message being encoded or decoded, for formats that have their own schemas. Names are canonical. */
export interface MessagePlace {
  readonly service: string
  /** `group.method`, or `method` if the group is the service. */
  readonly endpoint: string
  readonly side: 'input' | 'output'
}

/** An encoding for the messages of calls. Add custom codecs with the app's `codecs` option. */
export interface Codec {
  /** The lowercase name that identifies the codec in calls between apps. */
  readonly name: string
  /** Lowercase media types, without parameters. Responses use the first one. */
  readonly types: readonly string[]
  /** Encodes a value. Throws `NotCanonical` if the format can't represent it. */
  encode(value: unknown, place: MessagePlace): Uint8Array
  /** Decodes a message. `bytes` may be a view of a shared buffer and must not be retained. Throws `InvalidArgument`. */
  decode(bytes: Uint8Array, place: MessagePlace): unknown
}
