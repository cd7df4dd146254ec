import { expect, test } from 'vitest'
import { NextSegment } from '../../src/disk/log/next-segment.ts'

test('each segment is zeroed in small steps until the log waits for it, and then in one', async () => {
  let lengthsKiB, twoWritten
  const write = async (_, bytes) => lengthsKiB.push(bytes.length / 1024) === 2 && twoWritten()
  const files = { remove: async () => {}, open: async () => ({ write, sync: async () => {} }) }
  const next = new NextSegment({ files, directory: 'log', segmentBytes: 2 << 20 }, expect.unreachable)
  for (let segment = 0; segment < 2; segment++) {
    lengthsKiB = []
    next.prepare()
    await new Promise((resolve) => (twoWritten = resolve))
    await next.take()
    expect(lengthsKiB).toEqual([256, 256, 1536])
  }
})
