/**
 * The file `conflict`, by which a member that has met another cluster goes on refusing after a restart, and keeps its alarm. It holds
 * only for the same cluster and the same list, and every answer of an address overrides the record of that address.
 *
 *   u32 checksum of the rest, string cluster id and list, uint count, {string address, string cluster id, string members}*, [alarm]
 */
import { ByteReader, ByteWriter, checksum32, equalBytes, hex, messageOf } from '../../../base/index.ts'
import { SmallFile } from '../../disk/index.ts'
import { type MeetingAlarm, readMeetingAlarm, writeMeetingAlarm } from '../divergence/second-cluster.ts'
import type { DiscoveryContext } from './context.ts'
import type { LostAddress } from './other-clusters.ts'

/** Errors are logged and not thrown: without the file, a member refuses once it meets the other cluster again. */
export class ConflictFile {
  /** What the file held at the start. */
  loaded: readonly LostAddress[] = []
  loadedAlarm: MeetingAlarm | undefined
  private readonly context: DiscoveryContext
  private readonly file: SmallFile
  private content: Uint8Array | undefined

  constructor(context: DiscoveryContext) {
    this.context = context
    this.file = new SmallFile(context.ports.files, context.dataDirectory.options.dataDir, 'conflict')
  }

  async load(): Promise<void> {
    try {
      await this.file.read((bytes) => this.decode(bytes))
    } catch (error) {
      this.context.ports.logger.warn({ reason: messageOf(error) }, 'the file conflict cannot be read, and is ignored')
    }
  }

  /** Writes in the background, if anything has changed. */
  save(lost: readonly LostAddress[], alarm?: MeetingAlarm): void {
    if (this.content === undefined && lost.length === 0 && alarm === undefined) return
    const bytes = this.encode(lost, alarm)
    if (this.content !== undefined && equalBytes(bytes, this.content)) return
    this.content = bytes
    void this.file.tryWrite(bytes, (error) =>
      this.context.ports.logger.warn({ reason: messageOf(error) }, 'the file conflict was not written'),
    )
  }

  idle(): Promise<void> {
    return this.file.idle()
  }

  private get scope(): string {
    const { clusterId } = this.context.dataDirectory.identity
    return [clusterId && hex(clusterId), ...this.context.options.list.toSorted()].join(' ')
  }

  private encode(lost: readonly LostAddress[], alarm: MeetingAlarm | undefined): Uint8Array {
    const body = new ByteWriter()
    body.string(this.scope)
    body.uint(lost.length)
    for (const { address, clusterId, members } of lost) {
      for (const text of [address, clusterId, members.join(' ')]) body.string(text)
    }
    if (alarm !== undefined) writeMeetingAlarm(body, alarm)
    const out = new ByteWriter()
    out.u32(checksum32(body.view()))
    out.raw(body.view())
    return out.take()
  }

  private decode(bytes: Uint8Array): void {
    this.content = bytes
    const reader = new ByteReader(bytes)
    if (reader.u32() !== checksum32(bytes, 4)) throw new Error('its checksum is wrong')
    if (reader.string() !== this.scope) return
    this.loaded = Array.from({ length: reader.uint() }, () => ({
      address: reader.string(),
      clusterId: reader.string(),
      members: reader.string().split(' '),
    }))
    if (reader.remaining > 0) this.loadedAlarm = readMeetingAlarm(reader)
  }
}
