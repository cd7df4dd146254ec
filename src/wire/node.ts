/** What only Node has of this folder: msgpackr, which writes envelopes. It is too long for web pages, which write them by `msgpack.ts`. */
import type * as Msgpackr from 'msgpackr'
import * as packing from 'msgpackr/pack'
import { writeEnvelopesBy } from './envelopes.ts'

// The main entry would load a native addon, which only reading uses. The types of this one do not resolve.
const { Packr } = packing as typeof Msgpackr
const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true, variableMapSize: true })

/** Lets msgpackr write the envelopes of this process. */
export function useMsgpackr(): void {
  writeEnvelopesBy((value) => packr.pack(value))
}
