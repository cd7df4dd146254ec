/** Tests shell completion as users meet it: starts each shell on its own terminal, types a line and presses Tab. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { atExit, mainPath, until } from '../harness/index.ts'
import type { RunnerFixture } from './fixture.ts'

/** For each shell, the command that starts it without user settings, and the manual's line that enables completion. */
export const shells = {
  bash: ['bash --norc -i', 'source <(nitrostate completion bash)'],
  zsh: ['zsh -f -i', 'source <(nitrostate completion zsh)'],
  fish: ['fish --no-config -i', 'nitrostate completion fish | source'],
} as const

/**
 * Returns each line as completed by a Tab at its end. A stub writes the entered lines to a file instead of running
 * them.
 */
export async function completed(
  fixture: RunnerFixture,
  shell: keyof typeof shells,
  lines: readonly string[],
): Promise<readonly string[]> {
  const home = fixture.folder(shell, {
    nitrostate: `#!/bin/sh
case "$1" in completion | __complete) exec "${process.execPath}" "${mainPath}" "$@" ;; esac
echo "$*" > "$HOME/run.new" && mv "$HOME/run.new" "$HOME/run"
`,
  })
  chmodSync(join(home, 'nitrostate'), 0o755)
  const [start, source] = shells[shell]
  const env = {
    ...fixture.environment,
    HOME: home,
    PATH: `${home}:${process.env['PATH']}`,
    TERM: 'vt100',
    SHELL: '/bin/sh',
  }
  const terminal = spawn('script', ['-qec', start, '/dev/null'], { cwd: home, env })
  const closed = once(terminal, 'close')
  const end = atExit(() => void terminal.kill('SIGKILL'))
  let screen = ''
  terminal.stdout.on('data', (bytes) => (screen += String(bytes)))
  const type = async (keys: string): Promise<string> => {
    const file = join(home, 'run')
    rmSync(file, { force: true })
    terminal.stdin.write(`${keys}\n`)
    await until(`${shell} runs ${keys}`, () => existsSync(file), { everyMs: 20, why: () => screen.slice(-500) })
    return readFileSync(file, 'utf8').trim()
  }
  try {
    await type(`${source}; nitrostate ready`)
    const results: string[] = []
    for (const line of lines) results.push(await type(`nitrostate ${line}\t`))
    return results
  } finally {
    end()
    await closed
  }
}
