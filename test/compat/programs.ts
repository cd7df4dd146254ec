/**
 * The single-file examples that the previous release ships. They are type-checked against both packages,
 * this build's after the upgrade steps, and must do the same with both.
 */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { compileFolder, expectSameLines, linesOf } from './frozen.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'

/** What these print depends on who is first, so they only have to end well. */
const racing = new Set([
  'cluster',
  'cron-once',
  'fastify-job',
  'leader-scheduler',
  'service',
  'sharded-consumers',
  'singleton-worker',
])
/** These need a cluster at known ports. */
const notRun = new Set(['client', 'replicated-service'])

export async function programs(report: Report, { released, current }: Builds): Promise<void> {
  report.section('the programs that the release ships')
  const names = readdirSync(join(released.path, 'examples')).flatMap((file) => /^[\w-]+(?=\.ts$)/.exec(file) ?? [])
  const compiled = await report.check('they compile', async () => {
    await Promise.all([released, current].map((build) => compileIn(build, released, names)))
    return `${names.length} examples`
  })
  if (!compiled) return
  for (const name of names.filter((one) => !notRun.has(one))) {
    await report.check(`${name}.ts does what it did`, async () => {
      const lines = await start(current, name)
      if (!racing.has(name)) expectSameLines('this build', lines, await start(released, name))
      return `${lines.length} lines`
    })
  }
}

const folderOf = ({ project }: Build): string => join(project, 'examples')

function compileIn(build: Build, release: Build, names: readonly string[]): Promise<void> {
  const read = (file: string): string => readUpgraded(release.path, file, stepsUpTo(build.version))
  const folder = folderOf(build)
  mkdirSync(folder)
  for (const name of names) writeFileSync(join(folder, `${name}.ts`), read(`examples/${name}.ts`))
  return compileFolder(build, folder, ['*.ts'])
}

/** Resolves with the lines that an example prints. Sizes may change. */
async function start(build: Build, name: string): Promise<string[]> {
  const out = await run(process.execPath, [`out/${name}.js`], folderOf(build))
  return linesOf(out.replaceAll(/\b\d+(?= bytes)/g, 'some'))
}
