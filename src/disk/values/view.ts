/** A frozen view of a database, which can be ended while its reader is away. */
import { NitroError } from '../../../base/index.ts'
import type { KvRange, KvRecord, KvSnapshot } from '../../../base/index.ts'

type Pages = AsyncGenerator<readonly KvRecord[]>

export class View implements KvSnapshot {
  private readonly read: (range?: KvRange) => Pages
  private readonly release: () => Promise<void>
  /** An unfinished iterator of LevelDB keeps its files on the disk. */
  private readonly readers = new Set<Pages>()
  private wasRead = true
  private ended: NitroError | undefined

  constructor(read: (range?: KvRange) => Pages, release: () => Promise<void>) {
    this.read = read
    this.release = release
  }

  /** A reading that was cut short must neither look complete nor be taken for damage. */
  async *pages(range?: KvRange): Pages {
    this.checkOpen()
    const reader = this.read(range)
    this.readers.add(reader)
    try {
      for await (const page of reader) {
        this.wasRead = true
        yield page
      }
    } catch (error) {
      throw this.ended ?? error
    } finally {
      this.readers.delete(reader)
    }
    this.checkOpen()
  }

  close(): Promise<void> {
    return this.end(new NitroError('Closed', 'the snapshot is closed'))
  }

  /** Ends the view if no page was read since the previous call. */
  async endIfUnread(): Promise<void> {
    if (this.wasRead) this.wasRead = false
    else
      await this.end(new NitroError('Unavailable', 'the reader of the state has stalled, and the disk needs the room'))
  }

  private checkOpen(): void {
    if (this.ended !== undefined) throw this.ended
  }

  private async end(reason: NitroError): Promise<void> {
    if (this.ended !== undefined) return
    this.ended = reason
    for (const reader of this.readers) reader.return(undefined).catch(() => undefined)
    await this.release()
  }
}
