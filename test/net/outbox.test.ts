import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concatBytes } from '../../base/index.ts'
import { Arena, Outbox } from '../../net/sockets/outbox.ts'

const headerBytes = 14

/** What one of three links that share an arena does, and the lengths of the parts of a frame. */
const step = fc.record({
  link: fc.nat(2),
  do: fc.constantFrom('append' as const, 'append' as const, 'copy' as const, 'take' as const, 'written' as const),
  parts: fc.array(fc.nat(40), { maxLength: 4 }),
})

/** An unmasked frame as RFC 6455 has it; none here is longer than 16 bits can say. */
function frameOf(parts: readonly Uint8Array[]): Uint8Array {
  const payload = concatBytes(parts)
  const { length } = payload
  const header = length < 126 ? [0x82, length] : [0x82, 126, length >> 8, length & 0xff]
  return concatBytes([Uint8Array.from(header), payload])
}

/** One link. The buffers taken from its outbox must not change until it reports them as sent. */
class Sender {
  readonly outbox: Outbox
  private waiting: Uint8Array[] = []
  private sent: { readonly chunks: Uint8Array[]; readonly wanted: Uint8Array }[] = []

  constructor(arena: Arena) {
    this.outbox = new Outbox(arena, false)
  }

  append(parts: readonly Uint8Array[], copy: boolean): void {
    this.waiting.push(frameOf(parts))
    this.outbox.append(
      parts,
      parts.reduce((sum, { length }) => sum + length, 0),
      copy,
    )
    if (copy) for (const part of parts) part.fill(0)
  }

  take(): void {
    this.sent.push({ chunks: this.outbox.take(), wanted: concatBytes(this.waiting) })
    this.waiting = []
  }

  written(): void {
    this.sent = []
    this.outbox.written()
  }

  get intact(): boolean {
    return this.sent.every(({ chunks, wanted }) => Buffer.compare(concatBytes(chunks), wanted) === 0)
  }
}

test.each([headerBytes, headerBytes + 1, 20, 50, 64 * 1024])(
  'links that share blocks of %i bytes send their frames whole and in order',
  async (blockBytes) => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const arena = new Arena(blockBytes)
        const links = [0, 1, 2].map(() => new Sender(arena))
        for (const [at, { link, do: what, parts }] of steps.entries()) {
          const sender = links[link] as Sender
          if (what === 'take') sender.take()
          else if (what === 'written') sender.written()
          else {
            const bytes = parts.map((length) => new Uint8Array(length).fill(at + 1))
            sender.append(bytes, what === 'copy')
          }
          expect(links.every(({ intact }) => intact)).toBe(true)
        }
        for (const one of links) one.take()
        expect(links.every(({ intact }) => intact)).toBe(true)
      }),
    )
  },
)
