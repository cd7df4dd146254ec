/** The package's entry functions reject the invalid arguments that untyped callers may pass. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { connect, openNode, restoreSnapshot } from '../../src/index.ts'
import { cluster } from '../../src/testing/index.ts'

const address = '127.0.0.1:7401'
const list = `must be a list such as ['${address}']`

test('a text in place of options or of a list is refused with an example', async () => {
  vi.stubEnv('XDG_CONFIG_HOME', 'config')
  onTestFinished(() => void vi.unstubAllEnvs())
  const wrong: readonly (readonly [call: (given: never) => unknown, given: unknown, message: string])[] = [
    [
      connect,
      undefined,
      `after "nitrostate login", export NITROSTATE_IDENTITY=config/nitrostate/identity.json; ` +
        `or set NITROSTATE_INVITE, or give connect endpoints: { endpoints: ['${address}'] }`,
    ],
    [connect, address, `what connect is given must be an object such as { endpoints: ['${address}'] }`],
    [connect, [address], `endpoints ${list}`],
    [connect, {}, `endpoints ${list}`],
    [connect, { endpoints: address }, `endpoints ${list}`],
    [connect, { endpoints: [address], programs: 'counters' }, 'programs must be a list such as [defineProgram(...)]'],
    [openNode, 'data/n1', "what openNode is given must be an object such as { dataDir: 'data/n1' }"],
    [openNode, null, "what openNode is given must be an object such as { dataDir: 'data/n1' }"],
    [openNode, { name: 5 }, 'name must be a string, not number'],
    [openNode, { dataDir: 5 }, 'dataDir must be a string, not number'],
    [openNode, { peers: `n1=${address}`, listen: address }, `peers must be an object such as { n1: '${address}' }`],
    [openNode, { join: address, listen: address }, `join ${list}`],
    [openNode, { programs: {} }, 'programs must be a list such as [defineProgram(...)]'],
    [restoreSnapshot, undefined, 'what restoreSnapshot is given must be an object such as'],
    [
      (given) => cluster(3, given),
      undefined,
      'what cluster is given beside its size must be an object such as { seed: 1 }',
    ],
    [(given) => new Doc(given), undefined, 'what a Doc is given must be an object such as { replica: 1 }'],
  ]
  for (const [call, given, message] of wrong) {
    const error: unknown = await Promise.resolve()
      .then(() => call(given as never))
      .catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'InvalidArgument' })
    expect(String(error)).toContain(message)
  }
})
