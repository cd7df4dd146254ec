/** Checks the chart's refusal of upgrades that would stop a voter too many. There is no kubelet, so this sets the pods' readiness. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../harness/index.ts'
import { chart, namespace } from './release.ts'
import type { Release } from './release.ts'

export async function refusesRiskyUpgrades(release: Release) {
  const patch = (...words: string[]) => release.plane.kubectl('patch', '-n', namespace, ...words)
  const setReady = async (...ready: number[]) => {
    for (const at of [0, 1, 2]) {
      const conditions = [{ type: 'Ready', status: ready.includes(at) ? 'True' : 'False' }]
      const status = { phase: 'Running', conditions }
      await patch('pod', `nitrostate-${at}`, '--subresource=status', '-p', JSON.stringify({ status }))
    }
    const counted = async () => (await release.get('statefulsets'))[0].status.readyReplicas ?? 0
    await until('the controller has counted the ready pods', async () => (await counted()) === ready.length)
  }
  const trial = ['upgrade', 'nitrostate', chart, '--reset-then-reuse-values', '--dry-run=server']
  const upgrade = (values = 'replicas=3') => release.helm(...trial, `--set=${values}`)
  const manual = readFileSync(join(chart, 'README.md'), 'utf8')
  const [byHand, rolling] = manual.match(/\{"spec":\{"updateStrategy[^']+/g)

  // The controller must replace no pod meanwhile, so its rollout is held.
  const hold = JSON.stringify({ spec: { updateStrategy: { rollingUpdate: { partition: 3 } } } })
  await patch('statefulset', 'nitrostate', '-p', hold)
  await until('there are three pods', async () => (await release.get('pods')).length === 3, { everyMs: 1_000 })
  for (const ready of [[0, 1, 2], [0, 1], [2]]) {
    await setReady(...ready)
    await upgrade()
  }
  await setReady(1, 2)
  await assert.rejects(upgrade(), /not ready: nitrostate-0\./)
  await upgrade('protectMajority=false')
  await upgrade('maintenance=true')
  await upgrade('replicas=0')
  await patch('statefulset', 'nitrostate', '-p', byHand)
  await release.helm(...trial.slice(0, -1))
  assert.equal((await release.get('statefulsets'))[0].spec.updateStrategy.type, 'OnDelete')
  await setReady()
  await patch('statefulset', 'nitrostate', '-p', rolling)
}
