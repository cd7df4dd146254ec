/** When nodes log warnings about trust and encryption, and when they do not. */
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { silentLogger, type Logger } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { TrustWorld, until } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

function recording(): { readonly logger: Logger; readonly levelsOf: (text: string) => string[] } {
  const lines: (readonly [level: string, message: string])[] = []
  const at = (level: string) => (_fields: unknown, message: string) => void lines.push([level, message])
  const logger: Logger = { ...silentLogger, debug: at('debug'), warn: at('warn'), child: () => logger }
  return { logger, levelsOf: (text) => lines.filter(([, message]) => message.includes(text)).map(([level]) => level) }
}

test.each([
  ['on', ['warn']],
  ['both', []],
  ['off', []],
] as const)('with tls %s and no certificate for browsers, listed pages give %j', async (tls, levels) => {
  const { logger, levelsOf } = recording()
  const node = await world.bareNode({ tls, allowOrigin: ['http://localhost:5173'], logger })
  await node.admin.status()
  expect(levelsOf('Give --cert-file')).toEqual(levels)
})

test('a newcomer that listens before it has joined is no reason to warn, on either side', async () => {
  const { logger, levelsOf } = recording()
  const first = await world.bareNode({ logger })
  const silent = createServer((socket) => socket.resume().on('error', () => {})).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const join = [`127.0.0.1:${(silent.address() as AddressInfo).port}`]
  const newcomer = await openNode({ name: 'n2', listen: '127.0.0.1:0', join, logger })
  try {
    await first.admin.addMember('n2', newcomer.address)
    for (const text of ['refused a peer', 'refused by a peer']) {
      await until(first, () => levelsOf(text).length > 0)
      expect(levelsOf(text), text).not.toContain('warn')
    }
  } finally {
    await newcomer.close()
    silent.close()
  }
})
