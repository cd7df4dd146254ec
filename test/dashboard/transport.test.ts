import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { Link, Transport } from '../../net/index.ts'
import { probeBeforeRedial } from '../../src/platform/dashboard/session/transport.ts'

test('while the gateway is away only one WebSocket fails, and while it is there nobody asks', async () => {
  const link = {} as Link
  const done: string[] = []
  let gateway: 'there' | 'away' | 'behind a proxy that refuses' = 'there'
  const dial = async (): Promise<Link> => {
    done.push('socket')
    if (gateway !== 'there') throw new NitroError('Unavailable', 'refused')
    return link
  }
  const transport = probeBeforeRedial({ dial } as unknown as Transport, async () => {
    done.push('request')
    if (gateway === 'away') throw new TypeError('Failed to fetch')
    return gateway === 'there'
  })
  const attempt = (): Promise<Link> => transport.dial('ws://gateway/v1/link', { timeoutMs: 1 })

  expect(await attempt()).toBe(link)
  gateway = 'away'
  await expect(attempt()).rejects.toThrow('refused')
  await expect(attempt()).rejects.toMatchObject({ code: 'Unavailable' })
  gateway = 'behind a proxy that refuses'
  await expect(attempt()).rejects.toThrow('the gateway does not answer')
  expect(done.splice(0)).toEqual(['socket', 'socket', 'request', 'request'])

  gateway = 'there'
  expect([await attempt(), await attempt()]).toEqual([link, link])
  expect(done).toEqual(['request', 'socket', 'socket'])
})
