/** MessagePack without extensions, for the envelopes between clients and nodes and for audit events. */
import type * as Msgpackr from 'msgpackr'
import * as packing from 'msgpackr/pack'
import { NitroError, readMsgpack } from '../../base/index.ts'
import type { MsgpackRules } from '../../base/index.ts'

// The main entry would load a native addon, which only decoding uses. The types of this entry do not resolve.
const { Packr } = packing as typeof Msgpackr
const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true, variableMapSize: true })

const rules: MsgpackRules = {
  depthMax: 16,
  isLossless: false,
  copiesBytes: false,
  extensions: new Map(),
  refusal: (reason) => new NitroError('MalformedFrame', `envelope refused: ${reason}`),
}

/** Encodes plain data; undefined becomes nil. The result is a view into a buffer that it shares with other results. */
export function encodeMsgpack(value: unknown): Uint8Array {
  return packr.pack(value)
}

/** Decodes exactly one value. Byte strings are views into the input. Throws `MalformedFrame`. */
export function decodeMsgpack(bytes: Uint8Array): unknown {
  return readMsgpack(bytes, rules)
}
