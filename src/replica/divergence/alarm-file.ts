/** Keeps a member's alarm and the operator's latest choice across restarts, in the file `divergence`. */
import { ByteReader, ByteWriter, checksum32, messageOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { SmallFile } from '../../disk/index.ts'
import { readAlarm, readChoice, writeAlarm, writeChoice } from './frames.ts'
import type { Alarm, Choice } from './frames.ts'

/**
 * How far a member has followed the latest choice. `pending`: it takes the chosen state if it has an alarm. `followed`: it
 * has the chosen state. `closed`: a quorum has agreed with it since, so the choice does not apply to a later alarm.
 */
const stages = ['closed', 'pending', 'followed'] as const

export interface AlarmRecord {
  readonly alarm: Alarm | undefined
  readonly choice: Choice | undefined
  readonly stage: (typeof stages)[number]
  /** Whether the member has stopped since the latest choice. A snapshot can end an alarm whose cause remains. */
  readonly hasStopped: boolean
}

const magic = 0x4e534456

export class AlarmFile {
  /** The newest record, which may not be durable yet. */
  record: AlarmRecord = { alarm: undefined, choice: undefined, stage: 'closed', hasStopped: false }
  /** Resolves when the newest record has been written, with whether that succeeded. */
  written: Promise<boolean> = Promise.resolve(true)
  private readonly file: SmallFile
  private readonly logger: Logger

  constructor(file: SmallFile, logger: Logger) {
    this.file = file
    this.logger = logger
  }

  /** A file that cannot be read is ignored, because the next comparison finds the difference again. */
  async load(): Promise<void> {
    try {
      this.record = (await this.file.read(decodeRecord)) ?? this.record
    } catch (error) {
      this.warn(error, 'the record of an alarm cannot be read')
    }
  }

  /** Changes the record at once, and writes it in the background. */
  update(changes: Partial<AlarmRecord>): void {
    this.record = { ...this.record, ...changes }
    this.written = this.file.tryWrite(encodeRecord(this.record), (error) =>
      this.warn(error, 'the record of an alarm was not written'),
    )
  }

  private warn(error: unknown, message: string): void {
    this.logger.warn({ file: this.file.name, reason: messageOf(error) }, message)
  }
}

function decodeRecord(bytes: Uint8Array): AlarmRecord {
  const reader = new ByteReader(bytes)
  if (reader.u32() !== magic || reader.u32() !== checksum32(bytes, 8)) throw new Error('it has a wrong checksum')
  return {
    alarm: readAlarm(reader),
    choice: readChoice(reader),
    stage: stages[reader.u8()] ?? 'closed',
    hasStopped: reader.u8() === 1,
  }
}

function encodeRecord({ alarm, choice, stage, hasStopped }: AlarmRecord): Uint8Array {
  const body = new ByteWriter()
  writeAlarm(body, alarm)
  writeChoice(body, choice)
  body.u8(stages.indexOf(stage))
  body.u8(hasStopped ? 1 : 0)
  const out = new ByteWriter()
  out.u32(magic)
  out.u32(checksum32(body.view()))
  out.raw(body.view())
  return out.take()
}
