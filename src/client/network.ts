/**
 * Reports the client's connectivity to its documents, so that they can decide whether to wait for the cluster or work
 * offline.
 */
import type { NitroError } from '../../base/index.ts'
import type { Network } from '../documents/index.ts'

export class ClientNetwork implements Network {
  readonly isUp: () => boolean
  readonly clusterId: () => Uint8Array
  refusal: NitroError | undefined
  private isKnown = false
  private waiting: (() => void)[] = []

  constructor(isUp: () => boolean, clusterId: () => Uint8Array) {
    this.clusterId = clusterId
    this.isUp = isUp
  }

  /** Marks connectivity as known: an endpoint has answered, all have failed, or the client is closing. */
  markKnown(): void {
    this.isKnown = true
    const { waiting } = this
    this.waiting = []
    for (const resolve of waiting) resolve()
  }

  known(): Promise<void> {
    return this.isKnown ? Promise.resolve() : new Promise((resolve) => void this.waiting.push(resolve))
  }
}
