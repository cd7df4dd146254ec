/** Looks up an app's message codecs by name or by HTTP media type. */
import { NitroError } from '../../../../base/index.ts'
import type { Codec } from './codec.ts'
import { json } from './json.ts'
import { msgpack } from './msgpack.ts'
import { combinedProtobuf, isProtobuf } from './protobuf.ts'
import type { ProtobufCodec } from './protobuf.ts'
import { bytes, text } from './raw.ts'

export interface CodecTable {
  /** Every codec once. */
  readonly all: readonly Codec[]
  /** The codec for all of the app's `.proto` files. */
  readonly protobuf: ProtobufCodec | undefined
  /** The codec of this name. Throws `InvalidArgument` if there is none. */
  named(name: string): Codec
  /** The codec of a media type, which may have parameters, as in `application/json; charset=utf-8`; undefined if there is none. */
  ofType(mediaType: string): Codec | undefined
  /** Returns the codec for a call's `contentType` option, by default MessagePack. Throws `InvalidArgument`. */
  toSend(contentType: string | undefined): Codec
}

/** Builds a table of the built-in codecs and `others`. If two share a name or media type, the later one wins. */
export function codecTable(others: readonly Codec[] = []): CodecTable {
  const names = new Map<string, Codec>()
  const types = new Map<string, Codec>()
  const protobuf = combinedProtobuf(others)
  for (const given of [json, msgpack, text, bytes, ...others]) {
    const codec = protobuf !== undefined && isProtobuf(given) ? protobuf : given
    names.set(codec.name, codec)
    for (const type of codec.types) types.set(type, codec)
  }
  const defaultCodec = types.get('application/msgpack') ?? msgpack
  return {
    all: [...names.values()],
    protobuf,
    named(name) {
      const codec = names.get(name)
      if (codec !== undefined) return codec
      throw new NitroError('InvalidArgument', `there is no codec "${name}", only ${[...names.keys()].join(', ')}`)
    },
    ofType: (mediaType) => types.get(bareMediaType(mediaType)),
    toSend(contentType) {
      if (contentType === undefined) return defaultCodec
      const codec = types.get(contentType) ?? types.get(bareMediaType(contentType))
      if (codec !== undefined) return codec
      const message = `contentType is "${contentType}"; it must be one of ${[...types.keys()].join(', ')}`
      throw new NitroError('InvalidArgument', message)
    },
  }
}

/** A media type without its parameters. */
function bareMediaType(mediaType: string): string {
  return (mediaType.split(';', 1)[0] as string).trim().toLowerCase()
}
