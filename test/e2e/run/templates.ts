/**
 * Tests each template of `nitrostate new`, as TypeScript and as JavaScript: generates it, checks its types, and runs
 * its own test.
 */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CheckFailed, expect, root, type Cluster, type Report } from '../harness/index.ts'
import { withFixture } from './fixture.ts'

export async function templates(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('templates')
  await withFixture(cluster, directory, 'templates', async (fixture) => {
    for (const template of ['app', 'http', 'worker']) {
      for (const flags of isShort && template !== 'app' ? [[]] : [[], ['--javascript']]) {
        await report.check(
          `new --template ${[template, ...flags].join(' ')}: its types are right, and its test passes`,
          async () => {
            const folder = join(fixture.directory, `${template}${flags.length}`)
            const run = (command: string, ...args: string[]): Promise<string> =>
              promisify(execFile)(command, args, { cwd: folder, env: fixture.environment }).then(
                ({ stdout }) => stdout,
                (error: Error & { stdout: string }) =>
                  Promise.reject(new CheckFailed(`${error.message}${error.stdout}`)),
              )
            await fixture.ok(['new', folder, '--template', template, ...flags])
            if (isShort) {
              mkdirSync(join(folder, 'node_modules'))
              for (const name of ['zod', '@types'])
                symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name))
            } else await run('npm', 'install', '--no-audit', '--no-fund')
            const settings = existsSync(join(folder, 'tsconfig.json')) ? 'tsconfig.json' : 'jsconfig.json'
            const [, tested] = await Promise.all([
              run(join(root, 'node_modules/.bin/tsc'), '-p', settings),
              run('npm', 'test'),
            ])
            expect(/ pass [1-9]/.test(tested), tested)
            return settings === 'tsconfig.json' ? 'TypeScript' : 'JavaScript'
          },
        )
      }
    }
  })
}
