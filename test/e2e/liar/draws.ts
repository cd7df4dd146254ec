/** A member that forges dealings and draws (the random beacon), and the checks that it achieves nothing. */
import { join } from 'node:path'
import { verifyDraw } from '../../../src/draws/index.ts'
import { commandOutput } from '../draws/assertions.ts'
import { Cluster, consensusArgs, expect, expectRefusal, patchedBuild, until } from '../harness/index.ts'
import type { Patch, Report } from '../harness/index.ts'
import { CrashInjector } from './crashes.ts'

/** It deals wrong shares, gives others false partial signatures, settles false values, and votes for new keys. */
export const drawForgeries: readonly Patch[] = [
  { file: 'src/draws/dealing.ts', find: 'valueAt(coefficients, i + 1)', replace: 'valueAt(coefficients, i + 2)' },
  {
    file: 'src/replica/draws/signer.ts',
    find: 'id: request.id, parts }',
    replace: 'id: request.id, parts: parts.toReversed() }',
  },
  {
    // The negated signature is a valid point.
    file: 'src/replica/draws/batcher.ts',
    find: 'name: bytes[at] as Uint8Array, signature }',
    replace: 'name: bytes[at], signature: signature.with(0, signature[0] ^ 0x20) }',
  },
  {
    file: 'src/replica/draws/key-renewal.ts',
    find: 'shared && order && this.signerOf(order, shared)',
    replace: "'operator'",
  },
]

export async function falseDraws(report: Report, directory: string): Promise<void> {
  report.section('one of four forges dealings and draws')
  const honest = ['n1', 'n2', 'n3']
  const cluster = await Cluster.make({ directory, founders: [...honest, 'n4'], args: consensusArgs('bft') })
  try {
    const build = await patchedBuild(join(directory, 'build'), drawForgeries)
    const members = new CrashInjector(cluster, honest, 'n4')
    await Promise.all([members.start(honest), members.change(build)])
    await checkForgedDraws(report, cluster, 'n4')
  } finally {
    await cluster.close()
  }
}

/** `liar` must run a build with {@link drawForgeries}, and the cluster must have no key yet. */
export async function checkForgedDraws(report: Report, cluster: Cluster, liar: string): Promise<void> {
  const honest = cluster.running.filter((name) => name !== liar)
  const key = await commandOutput(cluster, 'draw --key --timeout 2m')
  const { admin, draws } = await cluster.only(liar)
  const isLogged = (warning: string): boolean =>
    honest.some((name) =>
      cluster
        .server(name)
        .stderr.split('\n')
        .some((line) => line.includes(warning) && line.includes(liar)),
    )
  const drawOnAll = async (nextName: () => string): Promise<void> => {
    for (const member of honest) {
      const name = nextName()
      const draw = await (await cluster.only(member)).draws.draw(name)
      expect(verifyDraw(key, name, draw), `${member} has a false value for ${name}`)
    }
  }
  await report.check('its wrong shares are found, and the key forms', async () => {
    await until('the dealer is named', () => isLogged('has given a wrong share'))
  })
  await report.check('its false value gets no honest signature, and the name gets its true value', async () => {
    await until('the false value is refused', async () => {
      await expectRefusal(draws.draw('forged', { timeoutMs: 2_000 }), 'Unavailable', /./)
      return isLogged('settle a draw with a false signature')
    })
    await drawOnAll(() => 'forged')
  })
  await report.check('its false partial signatures stop no draw', async () => {
    let count = 0
    // Members ask the holders in turn. `until` would repeat a draw whose value is false.
    do await drawOnAll(() => `lottery/${++count}`)
    while (count < 300 && !isLogged('has sent a false part'))
    expect(isLogged('has sent a false part'), 'the holder is not named')
  })
  await report.check('its vote and its forged order make no new key', async () => {
    await expectRefusal(admin.newDrawKey({ signed: new Uint8Array(64) }), 'Unavailable', /not made/)
    await drawOnAll(() => 'after/order')
  })
}
