/** Real beacons of drand, from the test data. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { present } from '../../base/index.ts'
import { verifyBeacon } from '../../src/draws/index.ts'
import type { Beacon, BeaconChain } from '../../src/draws/index.ts'

describe('the beacons of drand', () => {
  const data = process.env['NITROSTATE_TEST_DATA']
  const file = join(data ?? '', '..', 'design', 'drand-vectors.json')
  const isMissing = data === undefined || !existsSync(file)

  function vectors(): (readonly [BeaconChain, Beacon])[] {
    const { chains, beacons } = JSON.parse(readFileSync(file, 'utf8'))
    return beacons.map((beacon: Beacon & { chain: string }) => [chains[beacon.chain], beacon])
  }

  test.skipIf(isMissing)('all eight beside NITROSTATE_TEST_DATA verify, and none one round off', () => {
    const answers = vectors().map(([chain, beacon], i) => [
      verifyBeacon(chain, beacon),
      verifyBeacon(chain, { ...beacon, round: beacon.round + (i % 2 === 0 ? 1 : -1) }),
    ])
    expect(answers).toEqual(Array.from({ length: 8 }, () => [true, false]))
  })

  test.skipIf(isMissing)('they verify as both versions of its HTTP API give them', () => {
    const [{ publicKey, scheme }, { round, signature, previous, randomness }] = present(vectors()[1], 'a beacon')
    const shown = { round, signature, previous_signature: previous }
    expect(verifyBeacon({ public_key: publicKey, schemeID: scheme }, { ...shown, randomness })).toBe(true)
    expect(verifyBeacon({ public_key: publicKey, scheme }, shown)).toBe(true)
  })
})
