/**
 * Follows the manual as a new user would on their first day, with the packed package and in empty folders. Commands and
 * programs are taken from the installed manual, and their output is compared with the manual's; `day/substitutions.ts` lists
 * all substitutions. At the end it prints how long each step took, and how many lines the user typed or pasted. Needs
 * chromium, etcdctl, curl, openssl, clang, lld, and npm's registry.
 *
 * Parts: dev, bft, document, money, settings, kill, replace, restore, upgrade. Name some to run only those.
 *
 * NODES lists the Node binaries to test, separated by colons. Default: the one that runs this script.
 * NITROSTATE_RELEASES names the folder with the packed release to upgrade from. With KEEP set, the folders are kept,
 * each with a transcript. Set SHELF to the `shelf` folder of such a run to reuse the packages installed there.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { packedPrevious } from '../compat/builds.ts'
import { quickstartOnBft } from './day/bft.ts'
import { setUpDeployment, type Deployment } from './day/deployment.ts'
import { Day, type StepCost } from './day/day.ts'
import { summaryTable } from './day/summary.ts'
import { install, pack } from './day/install.ts'
import { quickstart } from './day/quickstart.ts'
import { note } from './day/document.ts'
import { Substitutions } from './day/substitutions.ts'
import { money, settings } from './day/services.ts'
import { killServer, replaceMember, restoreBackup } from './day/recovery.ts'
import { upgrade } from './day/upgrade.ts'
import { chosenParts, CheckFailed, main } from './harness/index.ts'

const deploymentSteps = new Map<string, (day: Day, deployment: Deployment) => Promise<void>>(
  Object.entries({ document: note, money, settings, kill: killServer, replace: replaceMember, restore: restoreBackup }),
)
const parts = Object.fromEntries(['dev', 'bft', ...deploymentSteps.keys(), 'upgrade'].map((name) => [name, name]))
const chosen = chosenParts('day', parts).chosen.map(([name]) => name)

function earlierRelease(): string | undefined {
  try {
    return packedPrevious().archive
  } catch (error) {
    if (error instanceof CheckFailed) return undefined
    throw error
  }
}

await main('day', async ({ report, directory }) => {
  const release = chosen.includes('upgrade') ? earlierRelease() : undefined
  const shelf = process.env['SHELF'] ?? join(directory, 'shelf')
  const efforts = new Map<string, readonly StepCost[]>()
  if (process.env['SHELF'] === undefined) {
    const day = new Day({ report, shelf, directory: shelf, node: process.execPath, places: await Substitutions.find() })
    pack(shelf)
    await day.chapter(() => install(day, release))
    if (day.efforts.length === 0) return
    efforts.set('once', day.efforts)
  }

  for (const node of (process.env['NODES'] ?? process.execPath).split(':')) {
    const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim()
    report.section(`a day on Node ${version}`)
    const day = new Day({
      report,
      shelf,
      directory: join(directory, version),
      node,
      places: await Substitutions.find(),
    })
    if (chosen.includes('dev')) await day.chapter(() => quickstart(day))
    if (chosen.includes('bft')) await day.chapter(() => quickstartOnBft(day))
    const steps = chosen.flatMap((name) => deploymentSteps.get(name) ?? [])
    if (steps.length > 0) {
      await day.chapter(async () => {
        const made = await setUpDeployment(day)
        for (const step of steps) await step(day, made)
      })
    }
    if (release !== undefined) await day.chapter(() => upgrade(day))
    else if (chosen.includes('upgrade'))
      report.note('the upgrade is left out: NITROSTATE_RELEASES has no packed release')
    efforts.set(version, day.efforts)
  }

  report.section('lines that a person typed, and seconds that the machine took')
  for (const row of summaryTable(efforts)) report.note(row)
})
