/** Starts a recording TCP proxy in a child process, so that tests can search the traffic for plain text. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { atExit, expect } from '../harness/index.ts'
import type { RelayOptions } from './relay-process.ts'

const program = fileURLToPath(new URL('relay-process.ts', import.meta.url))

/** A relay that runs until `stop`, or until the script ends. */
export class Relay {
  readonly address: string
  readonly options: RelayOptions
  readonly stop: () => void

  /** Resolves when the relay listens. */
  static async start(options: RelayOptions): Promise<Relay> {
    const child = fork(program, [JSON.stringify(options)])
    const stop = atExit(() => void child.kill('SIGKILL'))
    await Promise.race([
      once(child, 'message'),
      once(child, 'exit').then(([code]) => expect(false, `the relay ended with ${String(code)}`)),
    ])
    return new Relay(options, stop)
  }

  private constructor(options: RelayOptions, stop: () => void) {
    this.address = `127.0.0.1:${options.port}`
    this.options = options
    this.stop = stop
  }

  /** The traffic so far, in both directions. */
  recorded(): Buffer {
    return readFileSync(this.options.record)
  }

  /** Returns the names of the texts that appear in the traffic. */
  finds(texts: Readonly<Record<string, string | Uint8Array>>): string[] {
    const bytes = this.recorded()
    return Object.keys(texts).filter((name) => bytes.includes(Buffer.from(texts[name] as string)))
  }
}
