/** Four operators pass a file around to replace a member of an encrypted BFT cluster, while clients write. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeProposal, signedBytes } from '../../../src/cli/proposals/proposal.ts'
import { unarmor } from '../../../src/cli/proposals/armor.ts'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, ExpectedState, Load, expect, expectRefusal, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Machine } from '../trust/machine.ts'

const founders = ['n1', 'n2', 'n3', 'n4']
const companies = ['acme', 'bolt', 'core', 'dyna'] as const

export async function operators(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('four operators replace a member')
  mkdirSync(directory, { recursive: true })
  const laptop = new Machine(directory, 'laptop')
  // This machine never logs in, so it cannot reach the cluster.
  const offline = new Machine(directory, 'offline')
  const keyFile = (name: string): string => join(directory, `${name}.key`)
  const keys = new Map<string, string>()
  for (const name of companies) keys.set(name, await offline.ok(`trust operator-key ${keyFile(name)}`))
  const sign = (file: string, name: string): Promise<string> =>
    offline.ok(`trust proposal sign ${file} --operator-key ${keyFile(name)}`)
  const secret = join(directory, 'founding-secret')
  writeFileSync(secret, randomBytes(32).toString('hex'), { mode: 0o600 })
  const args = ['--consensus', 'bft', '--operator', keys.get('acme') ?? '', '--tls', 'on', '--founding-secret', secret]
  const entering = async () => ({ owner: await ownerOf(join(directory, 'n1')) })
  const cluster = await Cluster.make({ directory, founders, args, entering, hasLiar: false })
  const allServe = (): Promise<true> =>
    until(
      'all members serve',
      async () =>
        (await Promise.all(founders.map((name) => cluster.status(name)))).every((one) => one?.ready) || undefined,
      { why: () => cluster.tails(founders) },
    )
  try {
    for (const name of founders) cluster.start(name)
    // No client may meet the first n4: its successor has no certificate while it waits, which would end that client.
    for (const name of founders) await cluster.server(name).wrote(/"msg":"ready"/)
    const { admin, trust } = await cluster.only('n1')
    await until('flag 15 is on', async () => (await admin.status()).active.includes('flag 15') || undefined)
    await laptop.ok(`login ${(await trust.invite({ user: 'ada', role: 'root' })).invite}`)
    const promises = new ExpectedState()
    const load = new Load([await cluster.client(['n1'])], promises)

    await report.check('the founder and three more operators sign the first list', async () => {
      const file = join(directory, 'operators.proposal')
      const list = companies.map((name) => `--add-operator ${name}=${keys.get(name)}`).join(' ')
      await laptop.ok(`trust proposal create ${file} ${list}`)
      for (const name of companies) await sign(file, name)
      await laptop.ok(`trust proposal submit ${file}`)
      const { err } = await laptop.run('status --cluster')
      expect(/Operators: acme .*; 3 of 4 must sign/.test(err), err)
    })

    await cluster.server('n4').kill()
    cluster.wipe('n4')
    const node = cluster.start('n4', { join: ['n1', 'n2'] })
    await node.wrote(/is no member yet/)
    const fingerprint = /fingerprint\W+([0-9a-f]{32})/.exec(node.stderr)?.[1] ?? 'none'
    const { address } = cluster.at('n4')
    const file = join(directory, 'n4.proposal')

    await report.check('the founding key alone replaces no member', () =>
      expectRefusal(
        laptop.run(`member replace n4 ${address} --operator-key ${keyFile('acme')} --fingerprint ${fingerprint}`),
        'PermissionDenied',
        /4 operators, of whom 3 must sign/,
      ),
    )
    await report.check('two of four signatures do not either, whichever member gets them', async () => {
      await laptop.ok(`trust proposal create ${file} --replace n4=${address} --fingerprint ${fingerprint}`)
      const said = await sign(file, 'acme')
      expect(said.includes(`Replace the member n4 by the node at ${address} with the fingerprint ${fingerprint}`), said)
      await sign(file, 'core')
      const lacking = /still needs the signatures of 1 of bolt, dyna/
      await expectRefusal(laptop.run(`trust proposal submit ${file}`), 'PermissionDenied', lacking)
      const [bytes = new Uint8Array()] = unarmor(readFileSync(file, 'utf8'))
      for (const name of ['n1', 'n2', 'n3']) {
        const client = await cluster.only(name)
        await expectRefusal(client.admin.changeMembers(signedBytes(decodeProposal(bytes))), 'PermissionDenied', lacking)
      }
      expect((await admin.card()).epoch === 1, 'the members have changed')
    })
    await report.check('a third signature, on a copy that came by mail, replaces the member', async () => {
      writeFileSync(file, `Please sign.\r\n${readFileSync(file, 'utf8').replaceAll('\n', '\r\n> ')}`)
      await sign(file, 'dyna')
      load.start()
      await load.progress(20)
      await laptop.ok(`trust proposal submit ${file}`)
      await allServe()
      await load.progress(50)
    })
    await load.stop()
    if (!isShort) {
      await report.check('all members know the operators after they were killed', async () => {
        await Promise.all(founders.map((name) => cluster.server(name).kill()))
        for (const name of founders) cluster.start(name)
        await allServe()
        for (const name of founders) expect((await cluster.status(name))?.operators?.length === 4, `${name} does not`)
      })
    }
    await report.check('hashes are equal', () => cluster.hashesAgree(founders))
    await report.check('the new member has all that was acknowledged', async () =>
      promises.verify('n4', await cluster.contents('n4')),
    )
  } finally {
    await cluster.close()
  }
}
