/** A small git repository with the real scripts of `.ci`, which install nothing there, and with suites that a test writes. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { root } from '../sources.ts'

/** Without `suites`, the clone has the project's own. A step notes that it has run by `ran NAME`. */
export function makeClone(suites?: string) {
  const outside = mkdtempSync(join(tmpdir(), 'nitrostate-ci-'))
  onTestFinished(() => rmSync(outside, { recursive: true, force: true }))
  const folder = join(outside, 'a clone')
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:GIT|NITROSTATE)_/.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    PATH: `${join(outside, 'bin')}:${process.env['PATH']}`,
    TMPDIR: outside,
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_CEILING_DIRECTORIES: outside,
  }
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: folder,
      env,
      encoding: 'utf8',
    }).trim()
  const commit = () => {
    git('add', '--all')
    git('commit', '--quiet', '--allow-empty', '--message', 'change')
    return git('rev-parse', 'HEAD')
  }
  const program = (name: string, script: string) => {
    write(`../bin/${name}`, `#!/usr/bin/env bash\n${script}\n`)
    chmodSync(join(outside, 'bin', name), 0o755)
  }

  /** The script has a process group of its own, as in a terminal, and its steps find that group's id in `$$`. */
  const run = async (command: string, ...args: string[]) => {
    write('../ran', '')
    const child = spawn('bash', [`.ci/${command}`, ...args], { cwd: folder, env, detached: true })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes))
    const [code] = await once(child, 'close')
    const ran = readFileSync(join(outside, 'ran'), 'utf8').split('\n').slice(0, -1)
    return { code, output, last: output.trimEnd().split('\n').at(-1), ran }
  }

  cpSync(join(root, '.ci'), join(folder, '.ci'), {
    recursive: true,
    filter: (path) => path !== join(root, '.ci/state'),
  })
  cpSync(join(root, '.gitignore'), join(folder, '.gitignore'))
  appendFileSync(join(folder, '.ci/tools.sh'), 'set_up() { :; }\non_node() { "${@:2}"; }\n')
  if (suites !== undefined) write('.ci/suites.sh', `versions=(24)\ne2e='e2e --'\n${suites}\n`)
  program('ran', `echo "$*" >>'${outside}/ran'`)
  git('init', '--quiet', '--initial-branch', 'main')
  commit()
  return { folder, write, git, commit, program, run }
}
