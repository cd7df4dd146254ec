/** Tests restoring the backup of an encrypted cluster as a new cluster, with and without the keys of an old member. */
import { join } from 'node:path'
import { expect, freePorts, ServerProcess, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { SharedSetup } from './lines.ts'

export async function restored(report: Report, { closed, laptop }: SharedSetup): Promise<void> {
  const { cluster, directory, owner, asOwner } = closed
  report.section('a backup becomes another cluster')
  const backup = join(directory, 'trust.snap')
  await laptop.ok('put app/kept yes')
  await owner.ok(`snapshot save ${backup} ${asOwner}`)
  const restore = async (name: string, more: string): Promise<{ readonly args: string[]; readonly told: string }> => {
    const [port] = await freePorts(1)
    const own = `--name ${name} --data-dir ${join(directory, name)} --listen 127.0.0.1:${port}`
    const { code, out, err } = await owner.run(`snapshot restore ${backup} ${own}${more}`)
    expect(code === 0, `the restore fails:\n${out}${err}`)
    return { args: own.split(' '), told: err }
  }

  await report.check('without --keys the command names ada, who must be invited anew', async () => {
    const { told } = await restore('without-keys', '')
    expect(/must be invited anew: .*\bada\b/.test(told), `it says:\n${told}`)
  })

  await report.check('with --keys the identity file of the laptop works', async () => {
    const { args, told } = await restore('with-keys', ` --keys ${cluster.at('n2').dataDir}`)
    expect(!told.includes('invited anew'), `it says:\n${told}`)
    const server = new ServerProcess({ logPath: join(directory, 'with-keys.log'), args })
    try {
      const read = await until('the laptop reads', () => laptop.ok(`get app/kept --endpoints ${args.at(-1)}`))
      expect(read === 'yes', `it reads ${read}`)
    } finally {
      await server.stop()
    }
  })
}
