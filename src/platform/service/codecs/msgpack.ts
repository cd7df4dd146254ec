/** The codec `msgpack`, for calls between apps: it keeps what JSON loses, such as bytes, dates and undefined. */
import { decodeMsgpack, encodeMsgpack } from '../../../messages/codec.ts'
import type { Codec } from './codec.ts'

export const msgpack: Codec = {
  name: 'msgpack',
  types: ['application/msgpack', 'application/x-msgpack', 'application/vnd.msgpack'],
  encode: encodeMsgpack,
  decode: (bytes) => (bytes.length === 0 ? undefined : decodeMsgpack(bytes)),
}
