/** Runs one `etcdctl` command against one member for the `upgrade` scenario. The process never outlives the script. */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { atExit } from '../harness/index.ts'

/** The default of two seconds is too short on a busy machine, and while a member starts. */
const timeoutFlags = ['--dial-timeout=20s', '--command-timeout=20s']

/** A command that starts when it is constructed. */
export class Etcdctl {
  out = ''
  err = ''
  /** Its exit code. */
  readonly ended: Promise<number | null>
  private readonly child: ChildProcess

  constructor(address: string, words: readonly string[]) {
    const child = spawn('etcdctl', [`--endpoints=${address}`, ...timeoutFlags, ...words], {
      env: { ...process.env, ETCDCTL_API: '3' },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.child = child
    const forget = atExit(() => void child.kill('SIGKILL'))
    child.stdout.setEncoding('utf8').on('data', (text: string) => (this.out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.err += text))
    this.ended = new Promise((resolve, reject) => {
      child.once('error', (error) => reject(new Error(`etcdctl: ${error.message}: is etcd-client installed?`)))
      child.once('close', (code) => {
        forget()
        resolve(code)
      })
    })
  }

  /** Ends it, as Ctrl-C does. */
  interrupt(): void {
    this.child.kill('SIGINT')
  }
}
