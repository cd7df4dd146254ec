/** A Byzantine server for the tests of draws: whenever it deals key shares, it gives the second member a wrong one. */
import { parseArgs } from 'node:util'
import type { Sharing } from '../../../base/index.ts'
import { inThreadSharing } from '../../../src/draws/in-thread.ts'
import { openNode } from '../../../src/index.ts'

const text = { type: 'string', default: '' } as const
const { values } = parseArgs({
  allowPositionals: true,
  options: { name: text, 'data-dir': text, listen: text, peers: text, 'exit-with-parent': { type: 'boolean' } },
})

const honest = inThreadSharing()
const cheating: Sharing = {
  ...honest,
  async deal(task) {
    const dealing = await honest.deal(task)
    const shares = dealing.shares.map((share, at) => (at === 1 ? share.with(31, (share[31] ?? 0) ^ 1) : share))
    return { ...dealing, shares }
  },
}

await openNode({
  name: values.name,
  dataDir: values['data-dir'],
  listen: values.listen,
  peers: Object.fromEntries(values.peers.split(',').map((peer) => peer.split('='))),
  ports: { sharing: async () => cheating },
})
process.stdin.resume().once('end', () => process.exit(0))
