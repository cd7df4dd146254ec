import { expect, test } from 'vitest'
import { isUrl, normalEndpoint, readEndpoint } from '../../net/index.ts'

test.each([
  ['127.0.0.1:7401', '127.0.0.1:7401'],
  ['[::1]:7401', '[::1]:7401'],
  ['wss://state.example.org', 'wss://state.example.org/v1/link'],
  ['https://State.example.org:443/', 'wss://state.example.org/v1/link'],
  ['http://127.0.0.1:8082/v1/link?member=n2', 'ws://127.0.0.1:8082/v1/link?member=n2'],
  ['ws://[::1]:7401', 'ws://[::1]:7401/v1/link'],
  ['https://app.example/some/path/v1/link', 'wss://app.example/some/path/v1/link'],
])('%s is the endpoint %s', (typed, normal) => {
  expect(normalEndpoint(typed)).toBe(normal)
  expect(normalEndpoint(normal)).toBe(normal)
})

test('a URL says host, port, path and whether to encrypt', () => {
  expect(readEndpoint('wss://state.example/v1/link?a=b')).toEqual({
    host: 'state.example',
    port: 443,
    isSecure: true,
    path: '/v1/link?a=b',
  })
  expect(readEndpoint('ws://[::1]:7401/x')).toEqual({ host: '::1', port: 7401, isSecure: false, path: '/x' })
  expect(readEndpoint('n1:7401')).toEqual({ host: 'n1', port: 7401, isSecure: undefined, path: '/v1/link' })
  expect(['ws://a', 'a:1', 'unix:/a'].map(isUrl)).toEqual([true, false, false])
})

test.each(['ftp://a', 'wss://', 'wss://a:x', 'wss://ada:secret@a', 'wss://a/#b', 'a'])('%s is refused', (typed) => {
  expect(() => normalEndpoint(typed)).toThrow(expect.objectContaining({ code: 'InvalidArgument' }))
})
