/**
 * Keeps a member's own report in its data directory, so that promises and skips outlive its process. The file exists
 * only after a call has been interrupted.
 *
 *   u32 checksum of the member's incarnation and the report, report
 */
import { ByteWriter, NitroError, checksum32, concatBytes, equalBytes, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { decodeReport, emptyReport, encodeReport } from './report.ts'
import type { Report } from './report.ts'

const name = 'interrupted-calls'
const checksumBytes = 4

export class ReportFile {
  /** The durable content. */
  report: Report = emptyReport
  private readonly files: Files
  private readonly directory: string
  private readonly incarnation: Uint8Array

  constructor(files: Files, directory: string, incarnation: Uint8Array) {
    this.files = files
    this.directory = directory
    this.incarnation = incarnation
  }

  /** Throws `DataCorrupt`. */
  async read(): Promise<void> {
    const path = `${this.directory}/${name}`
    const bytes = await this.files.readFile(path)
    if (bytes === undefined) return
    const body = bytes.subarray(checksumBytes)
    if (!equalBytes(bytes, this.withChecksum(body))) {
      const remedy = 'remove it, and this member learns from its peers or from an operator which calls to skip'
      throw new NitroError('DataCorrupt', `${path} is damaged or belongs to another member: ${remedy}`, {
        details: { removable: path },
      })
    }
    // The process that wrote the file may have died before it synced the directory.
    await this.files.syncDirectory(this.directory)
    this.report = decodeReport(body)
  }

  async write(report: Report): Promise<void> {
    await replaceFile(this.files, this.directory, name, this.withChecksum(encodeReport(report)))
    this.report = report
  }

  private withChecksum(body: Uint8Array): Uint8Array {
    const writer = new ByteWriter(checksumBytes + body.length)
    writer.u32(checksum32(concatBytes([this.incarnation, body])))
    writer.raw(body)
    return writer.take()
  }
}
