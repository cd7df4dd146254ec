/** An administrator and a user get keys on the command line, signatures are required, and both go on after a loss and a restore. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ownerOf } from '../../../src/index.ts'
import { Cluster, expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'
import { Machine } from '../trust/machine.ts'

const founders = ['n1', 'n2', 'n3', 'n4']

export async function keys(report: Report, directory: string): Promise<void> {
  report.section("users' keys on the command line")
  mkdirSync(directory, { recursive: true })
  const [server, admin, ada, heir] = ['server', 'admin', 'ada', 'heir'].map((name) => new Machine(directory, name))
  const operator = `--operator-key ${join(directory, 'operator.key')}`
  const founder = await server.ok(`trust operator-key ${join(directory, 'operator.key')}`)
  const secret = join(directory, 'founding.secret')
  writeFileSync(secret, 'a founding secret of enough characters')
  const args = ['--founding-secret', secret, '--consensus', 'bft', '--operator', founder, '--tls', 'on']
  const make = (name: string): Promise<Cluster> => {
    const entering = async () => ({ owner: await ownerOf(join(directory, name, 'n1')) })
    return Cluster.make({ directory: join(directory, name), founders, args, entering, hasLiar: false })
  }
  let cluster = await make('first')
  const owner = (): string => `--data-dir ${cluster.at('n1').dataDir}`
  try {
    await startAll(cluster)
    const first = await cluster.only('n1')
    await until('the cluster has users', () => first.auth.userGet('root'))

    await report.check('signatures cannot be required while no administrator has a key', async () => {
      await server.refused('InvalidAuthManagement', `auth require-signatures ${operator} ${owner()}`)
    })

    await report.check('an identity without a key, as release 0.2.0 makes it, gets one', async () => {
      const [withoutKey] = (await server.invite(`invite --user admin --role root ${owner()}`)).split('.nsi1.')
      await admin.ok(['login', withoutKey])
      expect((await admin.refused('InvalidArgument', 'put a 1 --verify')).includes('--add-key'), 'no next step')
      await admin.refused('WrongCluster', `login --add-key --cluster ${'0'.repeat(64)}`)
      await admin.ok('login --add-key')
      await admin.ok('--verify put a 1')
    })

    await report.check(
      'the review shows a planted key, and the order fails unless it is what was reviewed',
      async () => {
        await heir.ok(['login', await server.invite(`invite --user admin ${owner()}`)])
        const { digest, users } = JSON.parse(await admin.ok('auth keys -o json'))
        const planted = users.find(({ name }) => name === 'admin').keys.find(({ invite }) => invite > 0)
        await admin.ok(`auth remove-key admin ${planted.fingerprint}`)
        await admin.refused('Conflict', `auth require-signatures --reviewed ${digest} ${operator}`)
        await admin.refused('RoleNotFound', `auth require-signatures --except nobody ${operator}`)
        const { code, err, out: shown } = await admin.run(`auth require-signatures ${operator}`)
        expect(code === 0 && !err.includes('Only one member'), `the order is not confirmed by a receipt: ${err}`)
        await heir.refused('AuthFailed', 'put a planted')
        await server.refused('SignatureRequired', `put a owner ${owner()}`)
        return shown.replaceAll('\n', '; ')
      },
    )

    await report.check('the command line signs by itself, manages users, and saves a receipt', async () => {
      await admin.ok('role add app')
      await admin.ok('role grant-permission app readwrite app/ --prefix')
      await ada.ok(['login', await admin.invite('invite --user ada --role app')])
      const file = join(directory, 'put.receipt')
      await ada.refused('InvalidArgument', `put app/a 0 --receipt ${directory}`)
      await ada.refused('SignatureRequired', 'put app/a 0 --no-verify')
      await ada.ok(`put app/a 1 --receipt ${file}`)
      await ada.refused('InvalidArgument', `put app/c 1 --receipt ${file}`)
      expect(existsSync(file) && readFileSync(file).includes('app/a'), 'the file is not the receipt of the put')
      expect(JSON.parse(readFileSync(admin.identityFile, 'utf8')).signing.isRequired, 'it would ask a member again')
    })

    await report.check('an administrator begins a rotation, which the owner of a member cannot', async () => {
      await server.refused('SignatureRequired', `trust rotate ${owner()}`)
      await admin.ok('trust rotate')
      await ada.ok('trust renew')
      await ada.ok('put app/a 2')
    })

    await report.check('the operator replaces a lost administrator', async () => {
      writeFileSync(admin.identityFile, '')
      await heir.ok(['login', await server.invite(`auth add-key root ${operator} ${owner()}`)])
      await heir.ok('trust revoke admin')
    })

    await report.check('a login that was interrupted after the invite was redeemed can be repeated', async () => {
      const invite = await heir.invite('invite --user ada')
      const pending = `${admin.identityFile}.pending`
      const key = randomBytes(32)
      // The first login stands for one that was killed before it wrote the identity.
      for (const _ of ['interrupted', 'repeated']) {
        writeFileSync(pending, key)
        await admin.ok(['login', invite])
      }
      await admin.refused('InviteInvalid', ['login', invite])
      const next = await heir.invite('invite --user ada')
      const kept = readFileSync(pending)
      await admin.ok(['login', next])
      expect(
        JSON.parse(readFileSync(admin.identityFile, 'utf8')).signing.key === kept.toString('base64'),
        'another key',
      )
      expect(!existsSync(pending), 'the key is left behind')
    })

    await report.check('after a restore without the cluster secret, users go on with their keys', async () => {
      const backup = join(directory, 'backup.snap')
      await server.ok(`snapshot save ${backup} ${owner()}`)
      await cluster.close()
      cluster = await make('restored')
      const shared = firstRevisionFlags()
      for (const name of founders)
        await server.ok(['snapshot', 'restore', backup, ...cluster.command(name).slice(0, 8), ...shared])
      await startAll(cluster)
      const { admin: restored, trust } = await cluster.only('n1')
      const moved = `--endpoints ${cluster.endpoints().join()}`
      await ada.refused('CertificateInvalid', `login --renew ${moved}`)
      const trusting = `${moved} --trust ${(await trust.status()).trust}`
      await ada.refused('WrongCluster', `login --renew ${trusting}`)
      await ada.ok(`login --renew ${trusting} --cluster ${(await restored.status()).clusterId}`)
      await ada.ok('put app/b 3')
      expect((await ada.ok('get app/a')) === '2', 'the value is lost')
      await server.refused('SignatureRequired', `put a owner ${owner()}`)
    })

    await report.check('the operator allows unsigned commands again', async () => {
      await server.ok(`auth allow-unsigned ${operator} ${owner()}`)
      await server.ok(`put a owner ${owner()}`)
    })

    await report.check('the operator resets all keys, although permissions were switched off', async () => {
      await server.ok(`auth disable ${owner()}`)
      await heir.ok(['login', await server.invite(`auth reset-keys ${operator} ${owner()}`)])
      await server.refused('SignatureRequired', `put a owner ${owner()}`)
      await ada.refused('AuthFailed', 'put app/a 4')
      await ada.ok(['login', await heir.invite('invite --user ada')])
      await ada.ok('put app/a 4')
    })
  } finally {
    await cluster.close()
  }
}

/** `startWhole` waits for one leader, unless the cluster has a liar. */
async function startAll(cluster: Cluster): Promise<void> {
  for (const name of founders) cluster.start(name)
  for (const name of founders)
    await until(`${name} is ready`, async () => (await cluster.status(name))?.ready || undefined)
}
