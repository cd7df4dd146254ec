/**
 * The files of docs/deploy, as far as they can be tried without systemd as process 1, Docker and Kubernetes. Needs systemd's tools,
 * Python, strace, openssl, kubectl and Prometheus, and npm's registry or cache.
 *
 * `--only PART`, which can be repeated, runs some of the parts; a wrong name lists them. KUBECTL names the programs that render the pods,
 * with colons between them. Default: kubectl.
 */
import { scriptArgs } from '../../bench/harness/usage.ts'
import { alerts } from './deploy/alerts.ts'
import { aside } from './deploy/aside.ts'
import { docker } from './deploy/docker.ts'
import { Image } from './deploy/image.ts'
import { kubernetes } from './deploy/kubernetes.ts'
import { scraping } from './deploy/scraping.ts'
import { systemd } from './deploy/systemd.ts'
import { main } from './harness/index.ts'

const parts = { docker, systemd, alerts, scraping, kubernetes }

const { only = Object.keys(parts) } = scriptArgs('test/e2e/deploy.ts', {
  options: { only: { type: 'string', multiple: true } },
}).values
const unknown = only.find((part) => !Object.hasOwn(parts, part))
if (unknown !== undefined) {
  process.stderr.write(`there is no part ${unknown}; known are ${Object.keys(parts).join(', ')}\n`)
  process.exit(2)
}

await main('deploy', async ({ report, directory }) => {
  const image = await Image.layOut(directory)
  const chosen = Object.entries(parts).flatMap(([name, run]) => (only.includes(name) ? [run] : []))
  // It takes as long as all others together.
  const last = chosen.includes(kubernetes) ? aside((checks) => kubernetes(checks, image)) : undefined
  for (const run of chosen) if (run !== kubernetes) await run(report, image)
  await last?.(report)
})
