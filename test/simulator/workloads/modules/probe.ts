/**
 * The probe: the WebAssembly module that simulations deploy and call. Its source is `test/sim/probe.wat`. Each method
 * returns the state that it finds, and then dirties a global, address 0 and a filled range of memory. All but `read`
 * write the keys `id`, `count` and `edition`, and then:
 *
 *   add       nothing else
 *   put       writes `key`
 *   lease     writes `key` with a new lease of a second
 *   revoke    revokes the lease `n`
 *   loop      runs `n` iterations; with 0 it never ends
 */
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'

const binary = [
  'AGFzbQEAAAABNwpgBH9/f38Bf2ACf38BfmACf38AYAF+AGADf39+AGAFf39/f34AYAF+AX5gAAF+YAAAYAACf38CsQELBW5pdHJvA2FyZwAABW5p',
  'dHJvB2FyZ19pbnQAAQVuaXRybwVmaWVsZAACBW5pdHJvCnJldHVybl9pbnQAAwVuaXRybwdnZXRfaW50AAEFbml0cm8HcHV0X2ludAAEBW5pdHJv',
  'A3B1dAAFBW5pdHJvC2xlYXNlX2dyYW50AAYFbml0cm8MbGVhc2VfcmV2b2tlAAMFbml0cm8IcmV2aXNpb24ABwVuaXRybwR0aW1lAAcDDAsEBwcH',
  'CAgJCAgICAUEAQEBAQYGAX4BQgALBywGBHJlYWQADwNhZGQAEANwdXQAEgVsZWFzZQATBnJldm9rZQAUBGxvb3AAFQqfAgsMACAAIAEQAiACEAML',
  'CQBBgAJBAhABCwkAQYICQQUQBAsIAEGwAjUCAAtyAEGCAkEFEA0QC0GHAkEHEA4QC0GOAkEIEAkQC0GWAkEEEAoQC0GaAkEGIwAQC0GgAkEEQQAx',
  'AAAQC0GkAkEEQcA+MQAAEAtBqAJBA0GsAioCAEMAAIA/krytEAtCASQAQQBBAToAAEG2PkEBQRT8CwALIgAQD0GAAkECEAwQBUGCAkEFEA1CAXwQ',
  'BUGHAkEHEA4QBQsSAEGABEH9AUEDQYAEQcAAEAALCgAQEBARQgEQBQsSABAQEBFBgAJBAkLoBxAHEAYLDQAQEEGoAkEBEAEQCAseAQF+EBBBqAJB',
  'ARABIQADQCAAQgF9IgBCAFINAAsLCz4BAEH9AQs3a2V5aWRjb3VudGVkaXRpb25yZXZpc2lvbnRpbWVnbG9iYWx6ZXJvZmlsbG5hbiBFI8F/AAAA',
  'AA==',
].join('')

/** The result of every method of the probe. */
export type ProbeResult = Readonly<
  Record<'count' | 'edition' | 'revision' | 'time' | 'global' | 'zero' | 'fill' | 'nan', number>
>

/** No call has the fuel for this many iterations, and every call has it for a tenth of them. */
export const tooManyIterations = 5_000_000

/** Returns one edition (version) of the probe. The edition is in the last four bytes, and every method returns it. */
export function probe(edition: number): Uint8Array {
  const bytes = Buffer.from(binary, 'base64')
  bytes.writeUInt32LE(edition, bytes.length - 4)
  return Uint8Array.from(bytes)
}

export function editionOf(module: Uint8Array): number {
  return Buffer.from(module).readUInt32LE(module.length - 4)
}

/** A module that every node must reject: truncated, without the magic number, or with an unknown import. */
export function invalidProbe(random: SeededRandom): Uint8Array {
  const bytes = probe(0)
  if (random.chance(0.3)) return bytes.subarray(0, -1)
  return bytes.with(random.pick([1, Buffer.from(bytes).indexOf('nitro')]), 0x78)
}
