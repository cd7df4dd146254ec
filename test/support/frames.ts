/** Signs frames by hand, for tests that go to a member without a client. */
import { utf8 } from '../../base/index.ts'
import { encodeFrameBody, encodeFrameCommand, encodeSignedQueryArgs, frameTextToSign } from '../../execution/index.ts'
import { nodeSignatures } from '../../src/disk/index.ts'
import { call } from '../execution/harness.ts'

/** The key that `keyFor` gives the user ada. */
const pair = nodeSignatures.pair(utf8('ada'))
export const ada = { user: 'ada', publicKey: pair.publicKey }

export function signedFrame(clusterId: Uint8Array, commands: readonly Uint8Array[], user = ada.user): Uint8Array {
  const body = encodeFrameBody({ ...ada, user, commands })
  return encodeFrameCommand(body, pair.sign(frameTextToSign(clusterId, body)))
}

/** A verified read of one key. */
export function signedGet(key: string): Uint8Array {
  const query = { nonce: new Uint8Array(16), program: 'kv', method: 'get', args: utf8(key) }
  return call('nitro signed', 'query', encodeSignedQueryArgs(query))
}
