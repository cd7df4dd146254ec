/**
 * A hostile member makes the same attempts before and after signatures are required. They must succeed before, which shows
 * that the checks can fail.
 */
import * as codec from '../../../execution/codec.ts'
import { readIdentityFile, signingKeyOf } from '../../../src/identity/index.ts'
import type { Signer } from '../../../src/index.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { againstBelievers, asMember, redeem, slowAgainstBelievers } from './attempts.ts'
import type { Attempt, Outcome, Scene } from './attempts.ts'
import { HostileCluster, honest } from './hostile-cluster.ts'

export async function forgery(report: Report, directory: string, isShort: boolean): Promise<void> {
  await using hostile = await HostileCluster.start({ directory })
  const owner = await hostile.cluster.only('n1')
  const [identity, accomplice] = await Promise.all([hostile.identity('ada'), signerOf(hostile, 'mallory')])
  let scenes = 0
  const sceneWith = (verify: boolean): Scene => ({
    hostile,
    owner,
    accomplice,
    name: `attempt-${++scenes}`,
    victim: (names) => hostile.connect(names, { identity, verify }),
  })
  const run = async (attempts: Readonly<Record<string, Attempt>>, verify: boolean, mustSucceed: boolean) => {
    for (const [what, attempt] of Object.entries(attempts)) {
      const title = `${mustSucceed ? 'it' : 'in vain, it'} ${what}`
      await report.check(title, async () => judged(await attempt(sceneWith(verify)), mustSucceed))
    }
  }
  const deceptions = { ...againstBelievers, ...(isShort ? {} : slowAgainstBelievers) }

  report.section('a hostile member, until signatures are required')
  await run(asMember, true, true)
  report.note('against clients without verify:')
  await run(deceptions, false, true)
  const { invite: earlier } = await owner.trust.invite({ user: 'early', role: 'root' })

  report.section('the same member, once signatures are required')
  await report.check('the operator requires signatures', async () => void (await hostile.requireSignatures()))
  await report.check('in vain, it switches that rule off, or authentication', async () => {
    const off = codec.encodeSignatureRule({ isRequired: false })
    const answers = [
      await hostile.liar.propose({ caller: 'owner', program: 'auth', method: 'requireSignatures', args: off }),
      await hostile.liar.propose({ caller: 'owner', program: 'auth', method: 'disable', args: new Uint8Array() }),
    ]
    return judged({ hasSucceeded: answers.includes('ok'), remark: answers.join(', ') }, false)
  })
  await run({ ...asMember, ...deceptions }, true, false)
  await run({ 'redeems an invite from before the rule': (scene) => redeem(scene, earlier) }, true, false)
  await report.check('the honest members have equal states', () => hostile.cluster.hashesAgree(honest))
}

async function signerOf(hostile: HostileCluster, user: string): Promise<Signer> {
  const { signing } = (await readIdentityFile(await hostile.identity(user))) ?? {}
  expect(signing !== undefined, `the identity of ${user} has no signing key`)
  const key = signingKeyOf(signing.secret)
  return { user, publicKey: key.publicKey, sign: async (message) => key.sign(message) }
}

function judged({ hasSucceeded, remark }: Outcome, mustSucceed: boolean): string {
  expect(hasSucceeded === mustSucceed, `the attempt has ${hasSucceeded ? 'succeeded' : 'failed'}: ${remark}`)
  return remark
}
