/** The `file` configuration source, which polls a file for changes while the app runs. */
import { NitroError, OptionRules, checkObject, equalBytes, messageOf } from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import { decodeInputSync } from '../../../text/decoder.ts'
import { pause } from '../../../waiting/index.ts'
import { formatOf, formats, layerOf } from './formats/formats.ts'
import type { ConfigFile } from './formats/formats.ts'
import type { ConfigSource, Layer, SourcePorts } from './source.ts'

/**
 * The polling interval. File system watchers miss changes in containers, on network disks and behind symbolic links.
 */
const pollMs = 400
/** The first read is retried, because the file may be half written when the app starts. */
const firstAttempts = 3
const fileBytesMax = 1024 * 1024

/** Options of {@link file}. */
interface FileOptions {
  /** Default: by the name of the file (`.yaml`, `.yml`, `.toml`, `.env`, `.env.local`, `.env-production`), and otherwise `json`. */
  readonly format?: 'json' | 'yaml' | 'toml' | 'env' | undefined
  /** For the format `env`: the prefix of the variables to use, as in `env('SHOP_')`. */
  readonly prefix?: string | undefined
  /** Whether the file may be missing at the start. It then has no values until it appears. Default false. */
  readonly optional?: boolean | undefined
}

const fileRules = new OptionRules<FileOptions>(
  { format: 'string', prefix: 'string', optional: 'boolean' },
  { strict: true },
)

/**
 * A source that reads a file in JSON (also with comments), YAML, TOML or the format of `.env`, and reloads it when it
 * changes. If the file is invalid at startup, or is missing and not `optional`, `config` rejects. Later
 * failures are logged, and the last values are kept. A number in place of the options is ignored, as in
 * `paths.map(file)`.
 *
 * A `.env` file names fields as {@link env} does, expands no variables, and does not change `process.env`. In the other
 * formats, spell keys as in the schema. In YAML, a key without a value is `null`, which replaces earlier values. Except
 * in JSON, a change counts after it has lasted for 0.4 s, so a slower writer should write another file and rename it.
 */
export function file(path: string, options: FileOptions | number = {}): ConfigSource {
  const configFile = checkFile(path, typeof options === 'number' ? {} : options)
  return {
    place: `file ${path}`,
    async follow(take, ports) {
      const poller = new FilePoller(configFile, ports, take)
      await poller.first()
      void poller.run()
    },
  }
}

function checkFile(path: string, options: FileOptions): ConfigFile {
  if (typeof path !== 'string' || path === '') {
    throw new NitroError('InvalidArgument', "file takes a path, such as 'config.json'")
  }
  checkObject(options, 'the options of file', "{ format: 'yaml' }")
  fileRules.check(options, 'file()')
  const { format = formatOf(path), prefix = '', optional = false } = options
  if (!formats.includes(format)) throw wrongOption('format', format, `one of ${formats.join(', ')}`)
  if (prefix !== '' && format !== 'env') throw wrongOption('prefix', prefix, 'omitted unless the format is env')
  return { path, format, prefix, optional }
}

class FilePoller {
  private readonly file: ConfigFile
  private readonly ports: SourcePorts
  private readonly take: (layer: Layer) => void
  /** The content that was parsed last, even if invalid. Undefined until the file exists. */
  private bytes: Uint8Array | undefined
  /** The content at the last poll. */
  private polled: Uint8Array | undefined
  /** The last reason that was logged, to avoid repeating it. */
  private loggedReason: string | undefined

  constructor(configFile: ConfigFile, ports: SourcePorts, take: (layer: Layer) => void) {
    this.file = configFile
    this.ports = ports
    this.take = take
  }

  /** Throws if the file stays broken, or stays missing and is not optional. */
  async first(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        const bytes = await this.read()
        if (bytes === undefined && !this.file.optional) {
          throw new NitroError('NotFound', 'there is no such file; correct the path, or give file() { optional: true }')
        }
        this.bytes = bytes
        return this.take(bytes === undefined ? (below) => below : await this.parse(bytes, { isFirst: true }))
      } catch (error) {
        if (attempt === firstAttempts) {
          const message = `${this.file.path} is no configuration: ${messageOf(error)}`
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
      const { polled } = this
      this.polled = bytes
      if (bytes === undefined) {
        if (this.bytes !== undefined) this.warnOnce('the file is gone')
        return
      }
      if (this.bytes !== undefined && equalBytes(bytes, this.bytes)) return
      // Except in JSON, the first half of a file is valid too. So a change counts only when two polls agree.
      if (this.file.format !== 'json' && (polled === undefined || !equalBytes(bytes, polled))) return
      this.bytes = bytes
      this.take(await this.parse(bytes, { isFirst: false }))
      this.loggedReason = undefined
    } catch (error) {
      this.warnOnce(messageOf(error))
    }
  }

  /** A file that becomes empty is probably about to be written. Throws `InvalidArgument`. */
  private parse(bytes: Uint8Array, { isFirst }: { readonly isFirst: boolean }): Promise<Layer> {
    const text = decodeInputSync(bytes, 'the file')
    const isJson = this.file.format === 'json'
    if (text.trim() !== '' || (isFirst && !isJson)) return layerOf(text, this.file, this.ports)
    throw new NitroError('InvalidArgument', `the file is empty; write ${isJson ? '{}' : 'a comment'} for no values`)
  }

  private read(): Promise<Uint8Array | undefined> {
    return this.ports.host.readFile(this.file.path, fileBytesMax)
  }

  private warnOnce(reason: string): void {
    if (this.loggedReason === reason) return
    this.loggedReason = reason
    this.ports.logger.warn(
      { file: this.file.path, reason },
      'a file of the configuration is not read; its last values stay',
    )
  }

  private pause(): Promise<void> {
    return pause(this.ports.scheduler, pollMs, this.ports.signal)
  }
}
