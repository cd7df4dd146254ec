/** Runs `curl` through a shell for end-to-end tests, so that command lines look as users type them. */
import { spawn } from 'node:child_process'
import type { CliRun } from '../harness/index.ts'

/** Runs `curl -s` with arguments in the form of the shell. */
export function curl(line: string): Promise<CliRun> {
  return new Promise((resolve, reject) => {
    const child = spawn('sh', ['-c', `curl -s --max-time 60 ${line}`], { stdio: ['ignore', 'pipe', 'pipe'] })
    let [out, err] = ['', '']
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    child.once('error', reject)
    child.once('close', (code) => resolve({ code, out, err }))
  })
}
