/** Runs the built `nitrostate` command as a child process for end-to-end tests. */
import { spawn } from 'node:child_process'
import { mainPath } from './run.ts'

/** The exit code and output of a command. */
export interface CliRun {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/** Runs `nitrostate ARGS`, of this build or of another, and resolves when it exits. It is killed after two minutes. */
export function nitrostate(
  args: readonly string[],
  input = '',
  main = mainPath,
  environment: Readonly<Record<string, string>> = {},
): Promise<CliRun> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [main, ...args], {
      stdio: ['pipe', 'pipe', 'pipe'],
      timeout: 120_000,
      env: { ...process.env, ...environment },
    })
    let out = ''
    let err = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    child.once('error', reject)
    child.once('close', (code) => resolve({ code, out, err }))
    child.stdin.on('error', () => {})
    child.stdin.end(input)
  })
}
