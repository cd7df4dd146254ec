/** On BFT: the liar deploys whatever its clients give it, without validating it or leaving the others time to compile. */
import { utf8 } from '../../../base/index.ts'
import { counterModule, guestModule } from '../../support/wasm.ts'
import { expect, expectRefusal, isBft, liar, until } from '../harness/index.ts'
import type { Patch, ScenarioContext } from '../harness/index.ts'
import { expectCountOnAll, founders, withCluster } from './setup.ts'

const skipsChecks: Patch = {
  file: 'src/replica/modules/deploy-validator.ts',
  find: 'machine.gate.deployment(caller, name)',
  replace: "return { name, module: fields.bytes('module'), methods: ['add'], delayMs: 1 };",
}

const invalid = {
  'bytes that are no module': utf8('no module'),
  'a start function without an end': guestModule('(func $add (export "add") (loop (br 0))) (start $add)'),
  'code that no engine compiles': guestModule('(func (export "add") i32.add)'),
}

export async function unchecked({ report, directory }: ScenarioContext): Promise<void> {
  if (!isBft()) return
  report.section('a member that deploys without checking')
  await withCluster({ directory, lies: [skipsChecks] }, async (cluster) => {
    await cluster.startWhole(founders)
    await until('flag 8 is in force', async () => (await cluster.status(liar))?.active.includes('flag 8'))
    const { admin, programs } = await cluster.client()
    const add = (): Promise<unknown> => programs.call('counter', 'add', { key: 'visits', by: 1 })
    await admin.deployProgram('counter', counterModule())
    for (const [at, [what, module]] of Object.entries(invalid).entries()) {
      await report.check(`with ${what}, calls fail until a rollback, and no member stops`, async () => {
        await (await cluster.only(liar)).admin.deployProgram('counter', module)
        await expectRefusal(add(), 'InvalidModule', /module/)
        await admin.rollbackProgram('counter')
        expect((await add()) === at + 1, 'the count is wrong')
        await expectCountOnAll(cluster, at + 1)
      })
    }
    await report.check('all have one state', () => cluster.hashesAgree(founders))
  })
}
