/**
 * Tests draws (the random beacon) in special clusters: with a dealer that cheats, with a server that lacks
 * the script of its thread, and with TLS and authentication.
 */
import { cpSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { verifyDraw } from '../../../src/draws/index.ts'
import { Cluster, expect, isBft, mainPath, root } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'
import { SecureCluster } from '../trust/secure-cluster.ts'
import { waitForHolders, expectUnavailable, commandOutput, sameOnAll, runCommand } from './assertions.ts'
import type { PrintedDraw } from './assertions.ts'

export async function cheat({ report, directory }: ScenarioContext): Promise<void> {
  report.section('a dealer that gives one member a wrong share')
  const founders = ['n1', 'n2', 'n3']
  const cluster = await Cluster.make({ directory, founders })
  try {
    cluster.main = join(root, 'test/e2e/draws/cheater.ts')
    cluster.start('n1', { environment: { NODE_OPTIONS: '--import=tsx' } })
    cluster.main = mainPath
    for (const name of ['n2', 'n3']) cluster.start(name)
    await cluster.whole(founders)
    const key = await commandOutput(cluster, 'draw --key')
    await report.check('is found by that member, which names it and counts it', async () => {
      const line = await cluster.server('n2').wrote(/^.*has given a wrong share.*$/m)
      expect(/\bn1\b/.test(line), line)
      const metrics = await (await fetch(`http://${cluster.at('n2').address}/metrics`)).text()
      expect(/^nitrostate_draws_faults_total\S* [1-9]/m.test(metrics), 'no fault is counted')
    })
    await report.check('and the key still forms: the honest two draw without the cheat', async () => {
      await waitForHolders(cluster, founders)
      await cluster.server('n1').kill()
      await sameOnAll(cluster, key, 'lottery/7')
    })
  } finally {
    await cluster.close()
  }
}

/** A copy of the build without the script of the thread for draws, as in a bundle; `install` adds it. */
function buildWithoutScript(home: string): { readonly main: string; readonly install: () => void } {
  const script = 'dist/src/draws/worker.js'
  const copy = (name: string): void => cpSync(join(root, name), join(home, name), { recursive: true })
  for (const name of ['dist', 'package.json']) copy(name)
  symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'))
  rmSync(join(home, script))
  return { main: join(home, 'dist/src/cli/main.js'), install: () => copy(script) }
}

/** The server without the script holds no share, so a majority can be running while too few share holders are. */
export async function five({ report, directory }: ScenarioContext): Promise<void> {
  report.section('five servers, of which one lacks the script')
  const able = ['n1', 'n2', 'n3', 'n4']
  const founders = [...able, 'n5']
  const cluster = await Cluster.make({ directory, founders })
  try {
    const lacking = buildWithoutScript(join(directory, 'package'))
    cluster.main = lacking.main
    cluster.start('n5')
    cluster.main = mainPath
    for (const name of able) cluster.start(name)
    await cluster.whole(founders)
    const key = await commandOutput(cluster, 'draw --key')
    await report.check('all five give the same value, and the threshold is 3', async () => {
      await sameOnAll(cluster, key, 'lottery/7')
      await waitForHolders(cluster, able)
      const threshold = (await cluster.status('n1'))?.draws?.threshold
      expect(threshold === 3, `it is ${threshold}`)
    })
    await report.check('that one passes its names on, and status says what it lacks', async () => {
      expect(verifyDraw(key, 'passed on', await (await cluster.only('n5')).draws.draw('passed on')), 'it is false')
      const { err } = await runCommand(cluster, 'status')
      expect(/^n5 holds no share.*its script is missing.*install nitrostate/.test(err), err)
    })
    await report.check('three holders suffice', async () => {
      await cluster.server('n4').stop()
      await sameOnAll(cluster, key, 'three/holders')
    })
    await report.check('two do not, though a majority is up', async () => {
      await cluster.server('n3').stop()
      await commandOutput(cluster, 'put majority up')
      await expectUnavailable(cluster, 'two/holders', /needs 3 holders .*n3, n4 can't be reached/)
    })
    await report.check('with the script it gets a share, without a restart, and signs as one of three', async () => {
      lacking.install()
      for (const name of ['n3', 'n4']) cluster.start(name)
      await waitForHolders(cluster, founders)
      await Promise.all(['n1', 'n2'].map((name) => cluster.server(name).kill()))
      await sameOnAll(cluster, key, 'two/holders')
    })
  } finally {
    await cluster.close()
  }
}

export async function closed({ report, directory }: ScenarioContext): Promise<void> {
  report.section('an encrypted cluster with permissions')
  const place = await SecureCluster.start({ directory })
  try {
    await place.role('organiser', 'lottery/')
    const laptop = await place.laptop('ada', 'organiser')
    const key = await laptop.ok('draw --key')
    await report.check('a user draws the names that it may write, and hears how to get others', async () => {
      const draw = JSON.parse(await laptop.ok('draw lottery/7 -o json')) as PrintedDraw
      expect((await sameOnAll(place.cluster, key, 'lottery/7')) === draw.value, 'the members have another value')
      const err = await laptop.refused('PermissionDenied', 'draw other/7')
      expect(err.includes('grant-permission ROLE write other/7'), err)
    })
    await report.check('only root makes a new key, and old names stay', async () => {
      await laptop.refused('PermissionDenied', 'draw --new-key')
      const signature = isBft() ? ` --operator-key ${place.cluster.operatorKey}` : ''
      const next = await place.owner.ok(`draw --new-key ${place.asOwner}${signature}`)
      expect(next !== key, 'the key is the same')
      await sameOnAll(place.cluster, key, 'lottery/7')
      await sameOnAll(place.cluster, next, 'lottery/8')
    })
  } finally {
    await place.cluster.close()
  }
}
