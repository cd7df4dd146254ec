/** Computing the state digest yields regularly, so that the member keeps working. */
import { expect, test } from 'vitest'
import { fromLatin1, hex } from '../../base/index.ts'
import type { Crypto, KvRecord, KvView } from '../../base/index.ts'
import { digestOf } from '../../src/replica/simplex/state-digest.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { MachineHarness, put } from '../execution/harness.ts'

/** About what SHA-256 takes on a slow processor. */
const hashMs = (data: Uint8Array): number => 0.002 + data.length / 200_000

test('the digest of many keys, or of one key that was written often, never takes long without a pause', async () => {
  const many = new MachineHarness({ capacity: undefined })
  const often = new MachineHarness({ capacity: undefined })
  for (let at = 0; at < 20_000; at += 500) {
    const keys = Array.from({ length: 500 }, (_, i) => at + i)
    many.apply(keys.map((key) => put(`k${key}`, 'x'.repeat(key % 300))))
    often.apply(keys.map((key) => put('k', `v${key}`)))
  }
  for (const box of [many, often]) {
    box.flush()
    const view: KvView = {
      async *pages({ gte } = {}) {
        const records = [...box.disk].map(([key, value]): KvRecord => [fromLatin1(key), value])
        yield gte === undefined ? records : records.filter(([key]) => hex(key) === hex(gte))
      },
    }
    let [nowMs, sinceMs, longestMs, pauses] = [0, 0, 0, 0]
    const crypto: Crypto = {
      ...nodeCrypto,
      sha256(data) {
        nowMs += hashMs(data)
        return nodeCrypto.sha256(data)
      },
    }
    const scheduler = {
      after(delayMs: number, run: () => void) {
        longestMs = Math.max(longestMs, nowMs - sinceMs)
        sinceMs = nowMs += delayMs
        pauses++
        queueMicrotask(run)
        return { cancel: () => undefined }
      },
      endOfTurn: (run: () => void) => queueMicrotask(run),
    }
    const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs }
    await digestOf(view, new Uint8Array(32), { clock, crypto, scheduler }, () => false)
    expect(longestMs).toBeLessThan(10)
    expect(pauses).toBeGreaterThan(4)
  }
})
