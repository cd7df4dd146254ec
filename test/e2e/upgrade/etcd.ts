/**
 * The etcd load of the `upgrade` scenario: at each member, `etcdctl` and the npm package `etcd3` write, read, watch and
 * take locks.
 */
import { EtcdLockFailedError, Etcd3 } from 'etcd3'
import { sleep, until } from '../harness/index.ts'
import { Etcdctl } from './etcdctl.ts'
import { hold } from './holder.ts'
import { EtcdWriter } from './etcd-writer.ts'
import type { EtcdOptions } from './etcd-writer.ts'

const pauseMs = 300

/** Both clients at one member. */
export class EtcdClients {
  private readonly options: EtcdOptions
  private readonly client: Etcd3
  private readonly npm: EtcdWriter
  private readonly shell: EtcdWriter
  private readonly seen: number[] = []
  private watch: Etcdctl | undefined
  private watching: Promise<void> = Promise.resolve()
  private lanes: Promise<void>[] = []
  private isStopping = false
  private isClosed = false
  grants = 0

  constructor(options: EtcdOptions) {
    this.options = options
    this.client = new Etcd3({ hosts: options.address })
    this.npm = new EtcdWriter('etcd3', options)
    this.shell = new EtcdWriter('etcdctl', options)
  }

  /** Requests that were refused while the member was away. */
  get refused(): number {
    return this.npm.refused + this.shell.refused
  }

  get written(): number {
    return this.npm.written.length + this.shell.written.length
  }

  async start(): Promise<void> {
    const { name } = this.options
    const watcher = await this.client.watch().key(`etcd3/${name}`).create()
    watcher.on('put', ({ value }) => this.seen.push(Number(value)))
    const { header } = await this.client.put(`etcdctl/${name}`).value(0).exec()
    this.watching = this.useWatch(header.revision)
    await until('the watch of etcdctl is open', () => this.watch?.out.includes('\n0\n'))
    this.lanes = [this.useNpm(), this.useShell()]
  }

  /** Stops sending requests, reads all keys back, and waits until both watches have seen the last numbers. */
  async stop(): Promise<void> {
    this.isStopping = true
    await Promise.all(this.lanes)
    const { name } = this.options
    const [npm, shell] = [this.npm.written.at(-1) ?? 0, this.shell.written.at(-1) ?? 0]
    // After failures npm etcd3 sends nothing to a member for some seconds, and refuses requests by itself.
    const last = await until('npm etcd3 reads again', async () => ({ value: await this.client.get(`etcd3/${name}`) }))
    this.npm.compare(Number(last.value))
    this.shell.compare(Number(await this.type('get', `etcdctl/${name}`, '--print-value-only')))
    const ofShell = (): number[] =>
      [...(this.watch?.out ?? '').matchAll(/^PUT\n.*\n(\d+)$/gm)].map(([, number]) => Number(number))
    // A timeout is ignored here, because the missing numbers are reported below.
    await until('the watches come to the end', () => this.seen.includes(npm) && ofShell().includes(shell)).catch(
      () => undefined,
    )
    this.npm.watched(this.seen)
    this.shell.watched(ofShell())
  }

  async close(): Promise<void> {
    this.isStopping = true
    this.isClosed = true
    this.client.close()
    this.watch?.interrupt()
    await this.watching
  }

  private async useNpm(): Promise<void> {
    const { name, holders } = this.options
    const key = `etcd3/${name}`
    while (!this.isStopping) {
      await this.npm.write(
        (number) => this.client.put(key).value(number).exec(),
        async () => Number(await this.client.get(key)),
      )
      await this.npm.attempt('lock', async () => {
        try {
          await this.client.lock('etcd3-lock').do(async () => {
            this.grants++
            await hold(`${holders}/etcd3-lock`, name, (about, what) => this.npm.wrong(about, what))
          })
        } catch (error) {
          // npm `etcd3` fails instead of waiting for a lock that is held.
          if (!(error instanceof EtcdLockFailedError)) throw error
        }
      })
      await sleep(pauseMs)
    }
  }

  private async useShell(): Promise<void> {
    const { name, holders } = this.options
    const key = `etcdctl/${name}`
    const file = `${holders}/etcdctl-lock`
    while (!this.isStopping) {
      await this.shell.write(
        (number) => this.type('put', key, String(number)),
        async () => Number(await this.type('get', key, '--print-value-only')),
      )
      await this.shell.attempt('lock', async () => {
        const out = await this.type(
          'lock',
          'etcdctl-lock',
          '--',
          'sh',
          '-c',
          `mkdir ${file} && rmdir ${file} || echo no`,
        )
        this.grants++
        // mkdir fails when the folder is there: when somebody else holds the lock.
        if (out !== '') this.shell.wrong('locks', 'it was granted a lock that somebody held')
      })
      await sleep(pauseMs)
    }
  }

  private async useWatch(revision: string): Promise<void> {
    while (!this.isClosed) {
      // The watch replays all events from the first write, also when it is restarted.
      this.watch = new Etcdctl(this.options.address, ['watch', `etcdctl/${this.options.name}`, '--rev', revision])
      await this.watch.ended
      if (this.isClosed) return
      this.shell.wrong('watches', `the watch ended: ${this.watch.err}`)
    }
  }

  /** Runs `etcdctl` and returns its output. Throws with its message if it fails. */
  private async type(...words: readonly string[]): Promise<string> {
    const command = new Etcdctl(this.options.address, words)
    const code = await command.ended
    if (code !== 0) throw new Error(`exit code ${code}: ${command.err}`)
    return command.out
  }
}
