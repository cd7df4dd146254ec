/** A node in memory with an app on it, and the users as whom the tests of the dashboard's pages read from it. */
import { onTestFinished } from 'vitest'
import { silentLogger, utf8 } from '../../base/index.ts'
import { openNode } from '../../src/index.ts'
import { rightsOf } from '../../src/platform/dashboard/session/rights.ts'
import { createApp } from '../../src/platform/service/index.ts'

export async function openShop() {
  const node = await openNode()
  const app = createApp({ cluster: node, namespace: 'shop', logger: silentLogger })
  onTestFinished(async () => {
    await app.close()
    await node.close()
  })
  await node.ready()
  const viewer = (user: string, ranges: readonly (readonly string[])[]) => {
    const permissions = ranges.map(([key = '', end = '']) => ({
      access: 'read' as const,
      key: utf8(key),
      rangeEnd: utf8(end),
    }))
    return { ...rightsOf({ user, roles: [], permissions }, false), client: node, namespace: 'shop' }
  }
  return { node, app, root: viewer('', []), readerOf: (...ranges: string[][]) => viewer('ada', ranges) }
}
