import { EventEmitter } from 'node:events'
import { expect, test } from 'vitest'
import { bind } from '../../net/sockets/bind.ts'

/** A server on a system whose kernel has no IPv6. It opens no socket. */
class ServerWithoutIpv6 extends EventEmitter {
  private bound: { address: string; port: number }

  listen({ host, port }, listening: () => void) {
    if (host.includes(':')) {
      this.emit('error', Object.assign(new Error('address family not supported'), { code: 'EAFNOSUPPORT' }))
      return
    }
    this.bound = { address: host, port }
    listening()
  }

  address() {
    return this.bound
  }
}

test('without IPv6, [::] stands for all addresses of IPv4', async () => {
  const server = new ServerWithoutIpv6()
  await bind(server, { host: '::', port: 7401 }, '[::]:7401')
  expect(server.address()).toEqual({ address: '0.0.0.0', port: 7401 })
})

test('no other address of IPv6 is replaced', async () => {
  await expect(bind(new ServerWithoutIpv6(), { host: '::1', port: 7401 }, '[::1]:7401')).rejects.toThrow(
    'cannot listen',
  )
})
