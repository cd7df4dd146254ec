/** Loads a snapshot of etcd into a state machine. */
import { Machine, decodeRangeResult, encodeRangeArgs } from '../../../execution/index.ts'
import { blockIdOf } from '../../../execution/keys/flush.ts'
import { MemoryFiles, nodeCrypto, verifySnapshotFile } from '../../../src/disk/index.ts'
import { restore } from './snapshot-file.ts'

export async function load(bytes, options = {}) {
  const files = new MemoryFiles()
  const { etcd } = await restore(files, bytes, options)
  const blocks = new Map()
  const machine = new Machine({
    readBlock: (id, at = 0, length = Infinity) => blocks.get(id).subarray(at, at + length),
  })
  await verifySnapshotFile(files, 'data/seed', nodeCrypto, (key, value) => {
    blocks.set(blockIdOf(key), Uint8Array.from(value))
    machine.load(key, value)
  })
  machine.finishLoad([])
  const answer = machine.query('kv', 'range', encodeRangeArgs({ start: Uint8Array.of(1), fromKey: true }))
  return { etcd, machine, records: decodeRangeResult(answer.subarray(1)).records }
}
