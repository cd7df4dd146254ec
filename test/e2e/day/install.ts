/**
 * Packs the package and installs it as the manual describes, in a project and as a global command, for the `day`
 * scenario.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from '../harness/index.ts'
import type { Day } from './day.ts'
import { Section } from './manual.ts'

/** Packs without rebuilding, because other scenarios may be running from the build. */
export function pack(shelf: string): void {
  execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', shelf], { cwd: root })
}

/** Installs the packages into `day.shelf`. `release` is the archive of an earlier release. */
export function install(day: Day, release: string | undefined): Promise<void> {
  // Nothing is installed yet, so these lines come from the checkout's manual.
  const quickstart = new Section(root, 'docs/coding/quickstart.md#Quickstart')
  const globally = new Section(root, 'docs/deploy/README.md#Deploying').line('npm install -g')
  const into = (prefix: string): Record<string, string> => ({ npm_config_prefix: join(day.shelf, prefix) })
  return day.step('install in a project, and on a server', async () => {
    const inProject = async (): Promise<void> => {
      const project = day.machine('project')
      for (const words of ['npm init', 'npm pkg', 'npm install']) await project.type(quickstart.line(words))
    }
    const earlier = async (file: string): Promise<void> => {
      mkdirSync(join(day.shelf, 'earlier'))
      copyFileSync(file, join(day.shelf, 'earlier', basename(file)))
      await day.machine('earlier', into('earlier')).type(globally)
    }
    await Promise.all([inProject(), day.machine('.', into('global')).type(globally), release && earlier(release)])
  })
}
