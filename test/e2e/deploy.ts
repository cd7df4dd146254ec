/**
 * Tests the deployment files in docs/deploy, as far as that is possible without Docker, Kubernetes, or systemd as
 * process 1. Needs systemd's tools, Python, strace, openssl, kubectl and Prometheus, and npm's registry or cache.
 * Some checks also need docker-compose with etcdctl, or rclone.
 *
 * `--only PART`, which can be repeated, selects parts; an unknown name lists them. KUBECTL lists the programs that
 * render the pods, separated by colons. Default: kubectl.
 */
import { scriptArgs } from '../../bench/harness/usage.ts'
import { alerts } from './deploy/alerts.ts'
import { runInBackground } from './deploy/background.ts'
import { compose } from './deploy/compose.ts'
import { docker } from './deploy/docker.ts'
import { Image } from './deploy/image.ts'
import { kubernetes } from './deploy/kubernetes.ts'
import { scraping } from './deploy/scraping.ts'
import { systemd } from './deploy/systemd.ts'
import { main } from './harness/index.ts'

const parts = { docker, compose, systemd, alerts, scraping, kubernetes }

const { only = Object.keys(parts) } = scriptArgs('test/e2e/deploy.ts', {
  options: { only: { type: 'string', multiple: true } },
}).values
const unknown = only.find((part) => !Object.hasOwn(parts, part))
if (unknown !== undefined) {
  process.stderr.write(`there is no part ${unknown}; known are ${Object.keys(parts).join(', ')}\n`)
  process.exit(2)
}

await main('deploy', async ({ report, directory }) => {
  // The alerts need no image, which takes long to lay out.
  if (only.every((part) => part === 'alerts')) return alerts(report, { directory })
  const image = await Image.layOut(directory)
  const chosen = Object.entries(parts).flatMap(([name, run]) => (only.includes(name) ? [run] : []))
  // This part takes as long as all others together, so it runs in the background.
  const last = chosen.includes(kubernetes) ? runInBackground((checks) => kubernetes(checks, image)) : undefined
  for (const run of chosen) if (run !== kubernetes) await run(report, image)
  await last?.(report)
})
