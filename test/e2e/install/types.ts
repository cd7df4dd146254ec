/**
 * Checks that the installed package's type declarations compile in a strict project that has nothing else installed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Project } from './project.ts'

/** Tested besides the project's own compiler: the oldest TypeScript that can read the types, and the last 5.x. */
const older = ['5.7', '5.9']

/** How programs find modules: `module` and `moduleResolution`. */
const modes = [
  ['node16', 'node16'],
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
] as const

/** Compiles a program that imports every export. */
export async function checkTypes(report: Report, project: Project): Promise<void> {
  const { exports } = JSON.parse(readFileSync(join(project.installed, 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, unknown>>
  }
  // The types for BullMQ and NestJS need those optional peers.
  const entries = Object.keys(exports).filter((entry) => !/\.json$|\/(?:bullmq|nestjs)$/.test(entry))
  const program = entries.map((entry, at) => `import * as e${at} from '${join('nitrostate', entry)}'\nvoid e${at}\n`)
  writeFileSync(join(project.directory, 'all.ts'), program.join(''))

  const compilers = new Map([['the newest', join(root, 'node_modules/typescript/bin/tsc')]])
  for (const version of older) {
    const place = new Project(join(project.directory, '..', `typescript-${version}`))
    await place.run('npm', 'install', '--no-audit', '--no-fund', `typescript@${version}`)
    compilers.set(version, join(place.directory, 'node_modules/typescript/bin/tsc'))
  }
  for (const [version, compiler] of compilers) {
    for (const [module, resolution] of modes) {
      await report.check(`TypeScript ${version}, ${resolution}`, async () => {
        const options = ['--noEmit', '--strict', '--module', module, '--moduleResolution', resolution]
        await project.run(process.execPath, compiler, ...options, 'all.ts')
      })
    }
  }
}
