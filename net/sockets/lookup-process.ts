/**
 * Looks host names up in a child process, which has a thread pool of its own. A worker thread would share our pool, and
 * a DNS client would miss the hosts file and the system's other sources of names. The child runs only while it is needed.
 */
import type { ChildProcess } from 'node:child_process'
import { getDefaultResultOrder } from 'node:dns'
import type { LookupAddress, LookupAllOptions } from 'node:dns'
import { basename } from 'node:path'

/** libuv gives half of its threads to look-ups. */
const poolThreads = 64
const idleMs = 30_000

/** The child kills itself, because an orderly exit would wait for the look-ups that hang. */
const program = `
process.title = 'nitrostate-lookup'
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
process.on('message', ({ host, options }) => {
  require('node:dns').lookup(host, options, (error, addresses) => {
    process.send(error ? { host, message: error.message, code: error.code } : { host, addresses })
  })
})`

type Reply = { readonly host: string } & (
  | { readonly addresses: LookupAddress[] }
  | { readonly message: string; readonly code: string }
)

export class LookupProcess {
  private readonly executable: string
  private readonly waiting = new Map<string, (reply: Reply | undefined) => void>()
  private child: ChildProcess | undefined
  private idle: NodeJS.Timeout | undefined

  constructor(executable: string = process.execPath) {
    this.executable = executable
  }

  /**
   * Rejects as `dns.lookup` does. Resolves with undefined if the child cannot be started, or ends before it answers. If a
   * name is asked for again before its answer, only the later call settles.
   */
  async lookUp(host: string, options: LookupAllOptions): Promise<LookupAddress[] | undefined> {
    const child = (this.child ??= this.start())
    if (child === undefined) return undefined
    clearTimeout(this.idle)
    const reply = await new Promise<Reply | undefined>((resolve) => {
      this.waiting.set(host, resolve)
      child.channel?.ref()
      child.send({ host, options })
    })
    if (reply === undefined || 'addresses' in reply) return reply?.addresses
    throw Object.assign(new Error(reply.message), { code: reply.code })
  }

  /** Ends the child. The next look-up starts another. */
  stop(): void {
    clearTimeout(this.idle)
    this.child?.kill('SIGKILL')
    this.child = undefined
    for (const resolve of this.waiting.values()) resolve(undefined)
    this.waiting.clear()
  }

  private start(): ChildProcess | undefined {
    // The executable of a packaged application would start that application again.
    if (!/^node(?:js|-?\d+)?(?:\.exe)?$/.test(basename(this.executable))) return undefined
    let child: ChildProcess
    try {
      const { spawn } = process.getBuiltinModule('node:child_process')
      child = spawn(this.executable, [`--dns-result-order=${getDefaultResultOrder()}`, '--eval', program], {
        env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: String(poolThreads) },
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
        windowsHide: true,
      })
    } catch {
      // Node's permission model forbids child processes, or the system lacks memory.
      return undefined
    }
    const ended = (): void => {
      if (this.child === child) this.stop()
    }
    child.on('error', ended).on('disconnect', ended)
    child.on('message', (reply) => this.receive(reply as Reply))
    child.unref()
    return child.pid === undefined ? undefined : child
  }

  private receive(reply: Reply): void {
    this.waiting.get(reply.host)?.(reply)
    if (!this.waiting.delete(reply.host) || this.waiting.size > 0) return
    // An idle child must not keep this process alive.
    this.child?.channel?.unref()
    this.idle = setTimeout(() => this.stop(), idleMs).unref()
  }
}
