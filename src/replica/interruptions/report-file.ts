/**
 * Keeps a member's own report in its data directory, so that promises and skips outlive its process. The file exists
 * only after a call has been interrupted.
 *
 *   u32 checksum of the member's incarnation and the report, report
 */
import { ByteWriter, NitroError, checksum32, concatBytes, equalBytes } from '../../../base/index.ts'
import type { SmallFile } from '../../disk/index.ts'
import { decodeReport, emptyReport, encodeReport } from './report.ts'
import type { Report } from './report.ts'

const checksumBytes = 4

export class ReportFile {
  /** The durable content. */
  report: Report = emptyReport
  private readonly file: SmallFile
  private readonly incarnation: Uint8Array

  constructor(file: SmallFile, incarnation: Uint8Array) {
    this.file = file
    this.incarnation = incarnation
  }

  /** Throws `DataCorrupt`. */
  async read(): Promise<void> {
    const { file } = this
    const report = await file.read((bytes) => this.decode(bytes))
    if (report === undefined) return
    // The process that wrote the file may have died before it synced the directory.
    await file.files.syncDirectory(file.directory)
    this.report = report
  }

  private decode(bytes: Uint8Array): Report {
    const { path } = this.file
    const body = bytes.subarray(checksumBytes)
    if (!equalBytes(bytes, this.withChecksum(body))) {
      const remedy = 'remove it, and this member learns from its peers or from an operator which calls to skip'
      throw new NitroError('DataCorrupt', `${path} is damaged or belongs to another member: ${remedy}`, {
        details: { removable: path },
      })
    }
    return decodeReport(body)
  }

  async write(report: Report): Promise<void> {
    await this.file.write(this.withChecksum(encodeReport(report)))
    this.report = report
  }

  private withChecksum(body: Uint8Array): Uint8Array {
    const writer = new ByteWriter(checksumBytes + body.length)
    writer.u32(checksum32(concatBytes([this.incarnation, body])))
    writer.raw(body)
    return writer.take()
  }
}
