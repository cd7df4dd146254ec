/** The packed package, installed as the manual says: in a project, and as a command on servers. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from '../harness/index.ts'
import type { Day } from './day.ts'
import { Section } from './manual.ts'

/** Packs the build as it is, because other scenarios may be running from it. */
export function pack(shelf: string): void {
  execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', shelf], { cwd: root })
}

/** Fills the shelf. `release` is the packed file of an earlier release. */
export function install(day: Day, release: string | undefined): Promise<void> {
  // Nothing is installed yet, so these lines are those of the clone.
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
