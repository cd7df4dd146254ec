import { describe, expect, test } from 'vitest'
import { mustBeSafe, socketAddressOf } from '../../net/sockets/bind.ts'
import { dialing, listening } from './tls-fixtures.ts'

describe('the places where a server may listen', () => {
  const check =
    (address: string, options: Parameters<typeof mustBeSafe>[2] = {}) =>
    () =>
      mustBeSafe(socketAddressOf(address), address, options)

  test('without encryption they are loopback and Unix sockets, unless plain text is allowed', () => {
    for (const address of ['127.0.0.1:0', 'localhost:1', '[::1]:1', 'unix:a.sock']) expect(check(address)).not.toThrow()
    for (const address of ['0.0.0.0:0', '[::]:1', 'example.org:1']) {
      expect(check(address)).toThrow(expect.objectContaining({ code: 'InsecureAddress' }))
      expect(check(address, { insecure: true })).not.toThrow()
    }
  })

  test('where TLS is taken they are all', async () => {
    expect(check('0.0.0.0:0', { encryption: await listening('also') })).not.toThrow()
    expect(check('0.0.0.0:0', { encryption: { ...dialing('never'), accepts: () => 'only' } })).toThrow('not encrypted')
  })
})
