/**
 * Differential test: does the same to the `etcd` on the PATH and to NitroState with `--etcd-compatible`. Every answer
 * must match, or differ as the manual says. Name parts to run only those:
 *
 *   keys, users                          random requests, without and with authentication
 *   flags                                the flags of `etcd --help`
 *   http, members, restarts, majority    fixed scripts
 *
 * `keys` and `flags` work with etcd 3.4; the others need 3.5.
 * `--runs`: the number of random sequences; by default 300. `--seed`: repeats an earlier run.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { testSeed } from '../support/seed.ts'
import { flags } from './differ/flags.ts'
import { http } from './differ/http.ts'
import { majority } from './differ/majority.ts'
import { members } from './differ/members.ts'
import { compareRandom } from './differ/random.ts'
import { restarts } from './differ/restarts.ts'
import { compareScript, three } from './differ/scenario.ts'
import { isEtcdBefore } from './differ/servers.ts'
import { expect, main } from './harness/index.ts'
import { needPrograms } from './kubernetes/programs.ts'

needPrograms('etcd')

await main('differ', async ({ report, directory, only }) => {
  const { values, positionals } = parseArgs({
    args: [...only],
    allowPositionals: true,
    options: { runs: { type: 'string', default: '300' }, seed: { type: 'string' } },
  })
  const [numRuns, seed] = [Number(values.runs), Number(values.seed ?? testSeed)]
  expect(numRuns >= 1 && Number.isInteger(seed), `--runs ${values.runs} --seed ${values.seed}`)
  const parts: Record<string, (folder: string) => Promise<void>> = {
    keys: (folder) => compareRandom(report, folder, { numRuns, seed, hasUsers: false }),
    users: (folder) => compareRandom(report, folder, { numRuns, seed, hasUsers: true }),
    flags: () => flags(report),
    http: (folder) => compareScript(report, folder, ['n1'], http),
    members: (folder) => compareScript(report, folder, three, members),
    restarts: (folder) => compareScript(report, folder, three, restarts),
    majority: (folder) => compareScript(report, folder, three, majority),
  }
  for (const name of positionals.length > 0 ? positionals : Object.keys(parts)) {
    expect(Object.hasOwn(parts, name), `there is no part ${name}; known are ${Object.keys(parts).join(', ')}`)
    report.section(name)
    if (name === 'keys' || name === 'flags' || !isEtcdBefore('3.5')) await parts[name](join(directory, name))
    else process.stdout.write(`left out: ${name} needs etcd 3.5, which Debian 13 has\n`)
  }
})
