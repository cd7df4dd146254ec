/**
 * Runs the same example services on other systems, which variables choose, and restarts each system under load.
 *
 * Names of parts select them. A part whose programs are not in PATH is left out, and says where to get them.
 */
import { join } from 'node:path'
import { chosenParts, main } from './harness/index.ts'
import { builtIn } from './plugs/built-in.ts'
import { manifests } from './plugs/manifests.ts'
import { consul } from './plugs/discovery/consul.ts'
import { etcd } from './plugs/discovery/etcd.ts'
import { kubernetes } from './plugs/discovery/kubernetes.ts'
import { nats } from './plugs/nats/nats.ts'
import { missingPrograms, runPart } from './plugs/part.ts'
import { postgres } from './plugs/postgres.ts'
import { compileApps } from './service/app-process.ts'

const { chosen, isShort } = chosenParts('plugs', {
  'built-in': builtIn,
  postgres,
  manifests,
  consul,
  etcd,
  kubernetes,
  nats,
})

const runnable = chosen.filter(([, part]) => missingPrograms(part).length === 0)
const leftOut = chosen
  .filter((one) => !runnable.includes(one))
  .map(
    ([name, part]) => `left out: the part ${name}, as PATH lacks ${missingPrograms(part).join(', ')}. ${part.source}`,
  )
if (runnable.length === 0) {
  process.stdout.write(`${leftOut.join('\n')}\n`)
  process.exit(0)
}

await compileApps(new URL('plugs/apps', import.meta.url))
await main('plugs', async ({ report, directory }) => {
  for (const [name, part] of runnable)
    await report.group(name, (group) => runPart(part, group, join(directory, name), isShort))
  for (const line of leftOut) report.note(line)
})
