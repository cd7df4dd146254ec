/**
 * Checks the results of draws (the random beacon): each name always has the same, correctly signed value, and the key
 * changes only on request.
 */
import { equalBytes, hex, sharedSignatureBytes, utf8 } from '../../../../base/index.ts'
import { keyOf } from '../../../../execution/index.ts'
import type { Ceremony } from '../../../../execution/index.ts'
import type { Draw } from '../../../../src/api/index.ts'
import { nodeCrypto } from '../../../../src/disk/index.ts'
import { signatureOf } from '../../../../src/testing/ports/secret-sharing.ts'
import type { Report } from '../../checkers/checker.ts'

export class KeyStays {
  /** All keys so far, in order. */
  readonly keys: string[] = []
  private renewals = 0
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  /** Records a request for a new key. */
  renews(): void {
    this.renewals++
  }

  changed({ rounds, shared }: Ceremony): void {
    const key = shared && hex(keyOf(shared))
    if (key === (this.keys.at(-1) ?? null)) return
    if (key === null) return this.report(`the key is gone in round ${rounds}`)
    this.keys.push(key)
    if (this.keys.length > this.renewals + 1) this.report(`round ${rounds} has made a key that nobody asked for`)
  }

  /** A caller has received a key. `known` is the number of keys that existed when it sent the request. */
  got(by: string, key: string, known: number): void {
    if (!this.keys.includes(key, Math.max(0, known - 1))) this.report(`${by} got a key that was not the present one`)
  }
}

export class OneValue {
  /** By name: the first answer, and a revision at which the log had it. */
  readonly first: Map<string, Draw & { readonly by: string; readonly revision: number }> = new Map()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  got(by: string, name: string, draw: Draw, revision: number): void {
    const first = this.first.get(name)
    if (first === undefined) this.first.set(name, { ...draw, by, revision })
    else if (!equalBytes(first.value, draw.value) || !equalBytes(first.proof, draw.proof))
      this.report(`${name} is ${hex(first.value)} for ${first.by} and ${hex(draw.value)} for ${by}`)
  }
}

/** Describes why a draw is invalid, given all keys that the log has had. Returns undefined if it is valid. */
export function drawError(name: string, { value, proof }: Draw, keys: readonly string[]): string | undefined {
  const signature = proof.subarray(0, sharedSignatureBytes)
  const key = proof.subarray(sharedSignatureBytes)
  if (!keys.includes(hex(key))) return 'a key that the log never had'
  if (!equalBytes(signature, signatureOf(key, utf8(name)))) return 'a false signature'
  return equalBytes(value, nodeCrypto.sha256(signature)) ? undefined : 'a value that is not the hash of its signature'
}
