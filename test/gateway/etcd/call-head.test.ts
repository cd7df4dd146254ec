/** How the etcd gateway parses the request headers of gRPC and JSON calls. */
import { describe, expect, test } from 'vitest'
import { HeaderField, HeaderList } from '../../../net/http2/header-list.ts'
import { headOf, jsonHeadOf } from '../../../src/platform/gateway/etcd/rpc/call-head.ts'

type Headers = Readonly<Record<string, string>>

const listOf = (headers: Headers): HeaderList =>
  new HeaderList(Object.entries(headers).map(([name, value]) => new HeaderField(name, value)))

describe.each([
  ['gRPC', (headers: Headers) => headOf(listOf({ ':path': '/x', ...headers }))],
  ['JSON', (headers: Headers) => jsonHeadOf('/x', headers)],
])('in %s', (_form, head) => {
  test.each<[string, Headers, string | undefined]>([
    ['is its token', { token: 't' }, 't'],
    ['is what authorizes it', { authorization: 't' }, 't'],
    ['does not begin with the scheme', { authorization: 'Bearer t.u' }, 't.u'],
    ['does not begin with the scheme, however that is written', { authorization: 'bearer  t' }, 't'],
    ['may begin like one', { authorization: 'Bearers' }, 'Bearers'],
    ['is the one of etcd, if there are two', { token: 't', authorization: 'Bearer u' }, 't'],
    ['may be missing', {}, undefined],
  ])('the token of a caller %s', (_what, headers, token) => {
    expect(head(headers)).toEqual({ path: '/x', timeoutMs: undefined, token, wantsLeader: false })
  })

  test('a deadline has its unit', () => {
    expect(head({ 'grpc-timeout': '3S' }).timeoutMs).toBe(3_000)
    expect(() => head({ 'grpc-timeout': '3' })).toThrow('grpc-timeout: 3')
  })
})

test('in JSON metadata has a name of its own', () => {
  const headers = { 'grpc-metadata-token': 't', 'grpc-metadata-hasleader': 'true', authorization: 'u' }
  expect(jsonHeadOf('/x', headers)).toMatchObject({ token: 't', wantsLeader: true })
  expect(jsonHeadOf('/x', { 'grpc-metadata-authorization': 'Bearer t' }).token).toBe('t')
})
