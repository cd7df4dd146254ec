/** Apps of release 0.2.0 close the link at a flag or a field that they don't know. */
import { expect, test } from 'vitest'
import { ByteWriter, NitroError } from '../../../base/index.ts'
import { HeadWriter } from '../../../src/platform/service/wire/heads.ts'
import { appHello, readsExtendedFrames } from '../../../src/platform/service/wire/limits.ts'
import { ServerCall } from '../../../src/platform/service/wire/server-call.ts'
import { head, limits } from './world.ts'

test.each([
  ['0.2.0', { extra: Uint8Array.of(100, 100) }, [2, false]],
  ['this release', appHello(new Uint8Array(8), limits), [18, true]],
])('an app of %s gets only the flags and the headers of errors that it reads', (_release, hello, expected) => {
  const isPeerExtended = readsExtendedFrames(hello)
  const writer = new ByteWriter()
  new HeadWriter(isPeerExtended).write(writer, head('hello', { timeoutMs: 5, isTimeoutUnary: true }), false)
  const link = { isPeerExtended, sendQueue: { writer, send() {} }, forget() {} }
  new ServerCall(link, 1, head('hello'), {}, undefined).fail(
    new NitroError('NotFound', 'no'),
    new Map([['x-why', 'a']]),
  )
  const sent = Buffer.from(writer.take())
  expect([sent[0], sent.includes('x-why')]).toEqual(expected)
})
