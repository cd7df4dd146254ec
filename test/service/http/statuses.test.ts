import { expect, test } from 'vitest'
import { errorCodes, NitroError } from '../../../base/index.ts'
import type { ErrorCode } from '../../../base/index.ts'
import { errorFields, jsonOf } from '../../../src/platform/service/http/errors.ts'
import { connectCodes, errorStatuses, errorStatusOf } from '../../../src/platform/service/http/statuses.ts'
import { rpcCodes } from '../../../net/grpc/index.ts'
import { readSource } from '../../sources.ts'
import { ServiceErrorLike } from './errors.ts'

test('each code of gRPC has its name and status in the Connect protocol', () => {
  expect(Object.keys(connectCodes)).toEqual(Object.keys(rpcCodes).filter((code) => code !== 'ok'))
  // The table of https://connectrpc.com/docs/protocol#error-codes
  expect(Object.values(connectCodes).map(({ connect, status }) => `${connect} ${status}`)).toEqual([
    ...['canceled 499', 'unknown 500', 'invalid_argument 400', 'deadline_exceeded 504', 'not_found 404'],
    ...['already_exists 409', 'permission_denied 403', 'resource_exhausted 429', 'failed_precondition 400'],
    ...['aborted 409', 'out_of_range 400', 'unimplemented 501', 'internal 500', 'unavailable 503', 'data_loss 500'],
    'unauthenticated 401',
  ])
})

test('an error that can be repeated tells so: it has a status after which clients come back', () => {
  const told = (Object.keys(errorStatuses) as ErrorCode[]).filter((code) => errorCodes[code].retryable)
  const statuses = new Set(told.map((code) => errorStatusOf(new NitroError(code, '')).status))
  // 404 for services that nobody offers yet, 409 for conflicts.
  expect([...statuses].sort((a, b) => a - b)).toEqual([404, 409, 429, 502, 503, 504])
})

test.each([
  [400, 'invalidArgument'],
  [404, 'notFound'],
  [409, 'failedPrecondition'],
  [422, 'failedPrecondition'],
  [503, 'unavailable'],
  [599, 'unknown'],
])("a handler's own error of status %i has the code %s", (status, code) => {
  expect(errorStatusOf(new ServiceErrorLike('Why', 'no', status, {}))).toEqual({ code, status })
})

test('details may be bytes and large numbers', () => {
  const error = new ServiceErrorLike('Why', 'no', 400, {
    a: Uint8Array.of(1, 2, 3),
    b: 2n ** 64n,
    c: [true, null, { d: 1.5 }],
  })
  expect(JSON.parse(jsonOf(errorFields(error, false)))).toMatchObject({
    details: { a: 'AQID', b: '18446744073709551616', c: [true, null, { d: 1.5 }] },
  })
  const listed = JSON.parse(jsonOf(errorFields(error, true))) as { details: unknown[] }
  expect(listed.details).toHaveLength(2)
})

test('docs/reference/services-http.md has each error in the row of its status and code', () => {
  const { text } = readSource('docs/reference/services-http.md')
  const rows = [...text.matchAll(/^\| (\d{3}) \| `(\w+)` \| (.*) \|$/gm)]
  const written = rows.flatMap(([, status, code, reasons = '']) =>
    [...reasons.matchAll(/`(\w+)`/g)].map(([, reason]) => `${reason} ${status} ${code}`),
  )
  const told = (Object.keys(errorStatuses) as ErrorCode[]).map((reason) => {
    const { status, code } = errorStatusOf(new NitroError(reason, ''))
    return `${reason} ${status} ${connectCodes[code].connect}`
  })
  expect(written.sort()).toEqual(told.sort())
})
