/**
 * Matches watch events to the writes that caused them, for the watch load of the etcd comparison. Each value begins
 * with the sequence number of its write.
 */
import { valueBytes } from './loads.ts'

interface Expected {
  readonly number: number
  readonly arrived: () => void
  readonly failed: (error: Error) => void
}

/** Tracks one outstanding write per client. */
export class ExpectedEvents {
  private readonly expected = new Map<number, Expected>()
  private next = 1

  /** Writes a numbered value with `put`, and resolves when the client's watch receives its event. */
  write(client: number, put: (value: Uint8Array) => Promise<unknown>): Promise<void> {
    const number = this.next++
    const value = new Uint8Array(valueBytes)
    new DataView(value.buffer).setUint32(0, number)
    return new Promise((resolve, reject) => {
      this.expected.set(client, { number, arrived: resolve, failed: reject })
      put(value).catch(reject)
    })
  }

  /** The watch of this client got an event with this value. */
  arrived(client: number, value: Uint8Array): void {
    const one = this.expected.get(client)
    if (one === undefined || numberOf(value) !== one.number) return
    this.expected.delete(client)
    one.arrived()
  }

  /** Rejects the client's outstanding write because its watch has ended. */
  failed(client: number, error: Error): void {
    this.expected.get(client)?.failed(error)
    this.expected.delete(client)
  }
}

function numberOf(value: Uint8Array): number | undefined {
  if (value.length !== valueBytes) return undefined
  return new DataView(value.buffer, value.byteOffset, value.length).getUint32(0)
}
