/** A JSON value that an adapter keeps with a stream, and that apps change by compare-and-set. */
import { NitroError, text, utf8 } from '../../../../../base/index.ts'
import type { StoredStream, StreamAdapter } from '../adapter.ts'

const format = 1

export class SharedValue<T> {
  private readonly adapter: StreamAdapter
  private readonly stream: StoredStream
  private readonly key: string

  constructor(adapter: StreamAdapter, stream: StoredStream, key: string) {
    this.adapter = adapter
    this.stream = stream
    this.key = key
  }

  /** The version is 0 if there is no value. Throws `UnsupportedFormat`. */
  async load(): Promise<{ readonly value: T | undefined; readonly version: number }> {
    const found = await this.adapter.load(this.stream, this.key)
    return { value: found && this.decode(found.value), version: found?.version ?? 0 }
  }

  /** Returns the new version, or undefined if the stored value no longer has the given one. */
  save(value: T, version: number): Promise<number | undefined> {
    return this.adapter.save(this.stream, this.key, utf8(JSON.stringify({ format, value })), version)
  }

  /** Stores what `change` makes of the value, unless that is undefined. Throws `Conflict`, which can be retried. */
  async update(change: (value: T | undefined) => T | undefined): Promise<T | undefined> {
    const { value, version } = await this.load()
    const changed = change(value)
    if (changed === undefined || (await this.save(changed, version)) !== undefined) return changed
    throw new NitroError('Conflict', `${this.key} of the stream ${this.stream.name} keeps changing`)
  }

  private decode(bytes: Uint8Array): T {
    try {
      const stored = JSON.parse(text(bytes)) as { readonly format: unknown; readonly value: T }
      if (stored.format === format) return stored.value
    } catch {
      // What is no JSON has an unknown format, too.
    }
    const message = `${this.key} of the stream ${this.stream.name} was written by a newer release or another program`
    throw new NitroError('UnsupportedFormat', message)
  }
}
