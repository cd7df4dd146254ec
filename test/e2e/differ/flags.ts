/** Checks that each flag in `etcd --help` is a flag of our server too, or has a hint and so a row in the manual. */
import { spawnSync } from 'node:child_process'
import { etcdFlagHints } from '../../../src/cli/etcd-flags.ts'
import { expect, nitrostate } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

const flagsIn = (help: string): string[] => help.match(/(?<=^\s+)--[a-z][\w-]+/gm) ?? []

export async function flags(report: Report): Promise<void> {
  await report.check('each flag of etcd is ours too, or has a hint', async () => {
    const { stdout, stderr } = spawnSync('etcd', ['--help'], { encoding: 'utf8' })
    const theirs = flagsIn(stdout + stderr)
    expect(theirs.includes('--initial-cluster'), `etcd's help was not understood:\n${stdout}${stderr}`)
    const ours = flagsIn((await nitrostate(['server', '--help'])).out).concat('--version')
    const unknown = theirs.filter((flag) => !ours.includes(flag) && etcdFlagHints([flag]).length === 0)
    expect(unknown.length === 0, `src/cli/etcd-flags.ts lacks ${unknown.join(' ')}`)
    return `${theirs.length} flags`
  })
}
