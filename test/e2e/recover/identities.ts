/** An encrypted cluster is recovered from a survivor: the refusals on the way, its identities and secrets, and old members. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, ServerProcess, expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { digestOf } from './survivors.ts'

export async function identities(report: Report, directory: string): Promise<void> {
  report.section('an encrypted cluster is recovered from a survivor')
  const secure = await SecureCluster.start({ directory })
  const { cluster, owner, asOwner } = secure
  const other = await Cluster.make({ directory: join(directory, 'other'), founders: ['n1'] })
  const { address, dataDir: left } = cluster.at('n2')
  const target = join(directory, 'recovered')
  const member = `--data-dir ${target} --name n2 --listen ${address}`
  let server: ServerProcess | undefined
  try {
    await secure.role('writer', 'app/')
    const laptop = await secure.laptop('ada', 'writer')
    await owner.ok(`service config set shop db.password --secret ${asOwner}`, 'correct horse')
    await laptop.ok('put app/kept yes')
    await other.startWhole(['n1'])
    await other.server('n1').stop()
    await cluster.hashesAgree(['n1', 'n2', 'n3'])
    await Promise.all(['n1', 'n3'].map((name) => cluster.server(name).kill()))

    await report.check('a directory that is in use is refused, and its server keeps its lock', async () => {
      await owner.refused('DirectoryLocked', `member recover ${left} ${member}`)
      expect(!existsSync(target), 'the target was made')
      await owner.refused('DirectoryLocked', `server --name n2 --data-dir ${left} --listen 127.0.0.1:0`)
    })
    await cluster.server('n2').kill()
    const before = digestOf(left)

    await report.check('a directory of another cluster is refused, and nothing changes', async () => {
      await owner.refused('WrongCluster', `member recover ${left} ${other.at('n1').dataDir} ${member}`)
      expect(!existsSync(target) && digestOf(left) === before, 'something has changed')
    })

    await report.check(
      "the printed command starts a cluster with the laptop's identity and the app's secret",
      async () => {
        const { code, err } = await owner.run(`member recover ${left} ${member}`)
        expect(code === 0 && !err.includes('Warning') && digestOf(left) === before, `it says:\n${err}`)
        const args = /nitrostate server (.*)/.exec(err)?.[1]?.split(' ') ?? []
        server = new ServerProcess({ logPath: join(directory, 'recovered.log'), args })
        expect((await until('the laptop reads', () => laptop.ok('get app/kept'))) === 'yes', 'the key has changed')
        const secret = await owner.ok(`service config get shop db.password --data-dir ${target}`)
        expect(secret.includes('correct horse'), `the secret is ${secret}`)
      },
    )

    await report.check('an old member that comes back is refused, and changes nothing', async () => {
      cluster.start('n3')
      await server?.wrote(/"peer":"n3","code":"WrongCluster"/)
      await owner.ok(`put app/kept later --data-dir ${target}`)
      const members = await owner.ok(`member list -o value --data-dir ${target}`)
      expect(members === 'n2', `the members are ${members}`)
      expect((await cluster.status('n3'))?.ready !== true, 'the old member is ready')
    })
  } finally {
    await Promise.all([server?.stop(), cluster.close(), other.close()])
  }
}
