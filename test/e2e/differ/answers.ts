/**
 * Normalises responses of etcd and NitroState to text for comparison. It drops fields that identify the server or are
 * documented to differ.
 */
import type { Outcome } from '../../gateway/etcd/caller.ts'

/**
 * The part of a response that callers may rely on. If a request has several errors, the reported one depends on the
 * order of validation.
 */
export function answerText(path: string, { code, text }: Outcome, response: unknown): string {
  if (code !== 0) return /\/(Txn|Put)$/.test(path) && !/permission|user|auth/.test(text) ? 'refused' : `${code} ${text}`
  return JSON.stringify(response, shown)
}

/** Messages use protobuf's JSON mapping: bytes in base64, 64-bit numbers as strings. */
function shown(name: string, value: unknown): unknown {
  if (name === 'key' || name === 'value') return Buffer.from(String(value), 'base64').toString('latin1')
  if (name === 'header') return (value as { readonly revision: string } | undefined)?.revision
  // Within a transaction etcd leaves some headers out.
  if (name.startsWith('response_')) return { ...(value as object), header: undefined }
  // A lease's remaining time varies.
  if (name === 'TTL') return Number(value) > 0 ? 'some' : value
  if (name === 'token' || name === 'authRevision') return 'some'
  // Sets, in any order.
  if (name === 'keys') return (value as readonly string[]).toSorted()
  if (name === 'leases') return (value as readonly { readonly ID: string }[]).map(({ ID }) => ID).toSorted()
  return value
}
