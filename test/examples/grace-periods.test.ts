/** The platforms of docs/deploy/replicas.md must not kill a replica that is still within the time of its shutdown. */
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { readSource } from '../sources.ts'

const page = readSource('docs/deploy/replicas.md').text
/** The default `drainMs`, and the longest handover. */
const shutdownSeconds = 20 + 110

test('the Deployment pauses before SIGTERM, and its grace period covers that pause and the shutdown', () => {
  const documents = parseAllDocuments(/```yaml\n(apiVersion[^]*?)```/.exec(page)[1]).map((one) => one.toJS())
  const pod = documents.find(({ kind }) => kind === 'Deployment').spec.template.spec
  const { seconds } = pod.containers[0].lifecycle.preStop.sleep
  expect(seconds).toBeGreaterThan(0)
  expect(pod.terminationGracePeriodSeconds).toBeGreaterThan(seconds + shutdownSeconds)
})

test.each([
  ['Fly.io', /kill_timeout = (\d+)/],
  ['Compose', /stop_grace_period: (\d+)s/],
  ['pm2', /kill_timeout: (\d+)_000/],
])('the grace period of %s covers the shutdown', (_, setting) => {
  expect(Number(setting.exec(page)[1])).toBeGreaterThan(shutdownSeconds)
})
