/** Tests which devices are admitted to a mesh whose members authenticate with identities. */
import { join } from 'node:path'
import { enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates, writeIdentityFile } from '../../../src/identity/index.ts'
import { Cluster, expect, nitrostate, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Machine } from '../trust/machine.ts'
import { closeAll, startDevice } from './device-control.ts'

/** Issues identity files from a temporary cluster. */
async function identities(directory: string, users: readonly string[]): Promise<string[]> {
  const cluster = await Cluster.make({ directory, founders: ['n1'], args: ['--tls', 'on'] })
  const owner = new Machine(directory, 'owner')
  try {
    await cluster.start('n1', { entry: [] }).wrote(/"msg":"ready"/, 60_000)
    const made = users.map(async (user, at) => {
      const invite = await until('an invite', () =>
        owner.invite(`invite --user ${user} --data-dir ${cluster.at('n1').dataDir}`),
      )
      const path = join(directory, `${at}.json`)
      await writeIdentityFile(path, await enter(decodeInvite(invite), nodeCertificates))
      return path
    })
    return await Promise.all(made)
  } finally {
    await cluster.close()
  }
}

export async function strangers(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('identities')
  const [[ann, phone, ben = '', eve], [foreign]] = await Promise.all([
    identities(join(directory, 'ours'), ['ann', 'ann', 'ben', 'eve']),
    identities(join(directory, 'theirs'), ['ann']),
  ])
  const host = startDevice()
  const address = await host.ask<string>(['mesh', { listen: '127.0.0.1:0', identity: ann, users: ['ben'] }])
  const cases = [
    ['another device of the same user', 'in', { identity: phone }],
    ['a user who is not in users', 'PermissionDenied', { identity: eve, users: ['ann'] }],
    ['a user who does not let the other in', 'PermissionDenied', { identity: ben }],
    ['a device without an identity', 'PermissionDenied', {}],
    ['a user of that name in another cluster', 'PermissionDenied', { identity: foreign, users: ['*'] }],
    ['a device that names another mesh', 'PermissionDenied', { identity: phone, name: 'barn' }],
  ] as const
  for (const [who, expected, options] of cases) {
    await report.check(`${who} gets ${expected}`, async () => {
      const guest = startDevice()
      await guest.ask(['mesh', { join: [address], ...options }])
      const said = await guest.ask<string>(['joined', 20_000])
      await closeAll([guest])
      expect(said.startsWith(expected), said)
    })
  }
  await report.check('a user who is in users gets in, on the command line', async () => {
    const { out, err } = await nitrostate([
      'mesh',
      'members',
      'shed',
      '--join',
      address,
      '--identity',
      ben,
      '--users',
      'ann',
    ])
    expect(out.includes(address), out + err)
  })
  await report.check('the member ends by itself after close', () => closeAll([host]))
}
