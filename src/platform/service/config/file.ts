/** The `file` configuration source, which polls a JSON file for changes while the app runs. */
import { NitroError, decodeInput, equalBytes, messageOf } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import { parseJson } from '../codecs/json.ts'
import { isBranch, deepMerge } from './merge.ts'
import type { Branch } from './merge.ts'
import type { ConfigSource, SourcePorts } from './source.ts'

/**
 * The polling interval. File system watchers miss changes in containers, on network disks and behind symbolic links.
 */
const pollMs = 400
/** The first read is retried, because the file may be half written when the app starts. */
const firstAttempts = 3
const fileBytesMax = 1024 * 1024

/**
 * A source that reads a JSON file and reloads it when it changes. A file that does not exist yet has no values. If the
 * file is invalid at startup, `config` rejects. Later failures are logged, and the last values are kept.
 */
export function file(path: string): ConfigSource {
  if (typeof path !== 'string' || path === '') {
    throw new NitroError('InvalidArgument', "file takes a path, such as 'config.json'")
  }
  return {
    async follow(take, ports) {
      const poller = new FilePoller(path, ports, (values) => take((below) => deepMerge(below, values)))
      await poller.first()
      void poller.run()
    },
  }
}

class FilePoller {
  private readonly path: string
  private readonly ports: SourcePorts
  private readonly take: (values: Branch) => void
  /** The content that was read last, even if invalid. Undefined until the file exists. */
  private bytes: Uint8Array | undefined
  /** The last reason that was logged, to avoid repeating it. */
  private loggedReason: string | undefined

  constructor(path: string, ports: SourcePorts, take: (values: Branch) => void) {
    this.path = path
    this.ports = ports
    this.take = take
  }

  /** Throws if the file is there and stays broken. */
  async first(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        const bytes = await this.read()
        if (bytes === undefined) this.warnOnce('there is no such file yet', 'has no values')
        this.bytes = bytes
        return this.take(bytes === undefined ? {} : valuesIn(bytes))
      } catch (error) {
        if (attempt === firstAttempts) {
          const message = `${this.path} is no configuration: ${messageOf(error)}`
          throw new NitroError('InvalidArgument', message, { cause: error })
        }
      }
      await this.pause()
    }
  }

  async run(): Promise<void> {
    for (;;) {
      await this.pause()
      if (this.ports.signal.aborted) return
      await this.poll()
    }
  }

  private async poll(): Promise<void> {
    try {
      const bytes = await this.read()
      if (bytes === undefined) {
        if (this.bytes !== undefined) this.warnOnce('the file is gone')
        return
      }
      if (this.bytes !== undefined && equalBytes(bytes, this.bytes)) return
      this.bytes = bytes
      this.take(valuesIn(bytes))
      this.loggedReason = undefined
    } catch (error) {
      this.warnOnce(messageOf(error))
    }
  }

  private read(): Promise<Uint8Array | undefined> {
    return this.ports.host.readFile(this.path, fileBytesMax)
  }

  private warnOnce(reason: string, outcome = 'is not read; its last values stay'): void {
    if (this.loggedReason === reason) return
    this.loggedReason = reason
    this.ports.logger.warn({ file: this.path, reason }, `a file of the configuration ${outcome}`)
  }

  private pause(): Promise<void> {
    return pause(this.ports.scheduler, pollMs, this.ports.signal)
  }
}

/** Throws `InvalidArgument`. */
function valuesIn(bytes: Uint8Array): Branch {
  const text = decodeInput(bytes, 'the file')
  if (text.trim() === '') throw new NitroError('InvalidArgument', 'the file is empty; write {} for no values')
  const values = parseJson(text)
  if (isBranch(values)) return values
  throw new NitroError('InvalidArgument', 'it must be an object such as { "port": 8080 }')
}
