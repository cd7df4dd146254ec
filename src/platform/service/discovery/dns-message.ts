/**
 * Messages of the DNS (RFC 1035), as far as finding services needs them (RFC 2782, RFC 6763).
 *
 * Packets come from anybody. So the reader checks every bound, a pointer in a name leads back only, and nothing has more parts than the
 * limits below; what breaks them is `MalformedFrame`. The writer does not compress names.
 */
import { ByteWriter, NitroError, text, utf8 } from '../../../../base/index.ts'
import { ipBytes, ipText } from './ip.ts'

const partsMax = 256
const nameBytesMax = 255
const labelBytesMax = 63
/** The bit of a class that says, in multicast: these are all records of the name. */
const flushBit = 0x8000
const internet = 1
const responseFlags = 0x8400

export const recordTypes = { A: 1, PTR: 12, TXT: 16, AAAA: 28, SRV: 33 } as const

/** Labels from left to right. They may contain any character, dots included. */
export type DnsName = readonly string[]

interface DnsQuestion {
  readonly name: DnsName
  /** The number of a type, which may be another one than those that records are read of; 255 for all. */
  readonly type: number
}

export type DnsData =
  | { readonly type: 'A' | 'AAAA'; readonly address: string }
  | { readonly type: 'PTR'; readonly target: DnsName }
  | {
      readonly type: 'SRV'
      readonly priority: number
      readonly weight: number
      readonly port: number
      readonly target: DnsName
    }
  | { readonly type: 'TXT'; readonly texts: readonly string[] }

export type DnsRecord = DnsData & {
  readonly name: DnsName
  readonly ttlSeconds: number
}

export interface DnsMessage {
  readonly id: number
  readonly isResponse: boolean
  readonly questions: readonly DnsQuestion[]
  /** All answers and additional records of types that are known here. */
  readonly records: readonly DnsRecord[]
}

/** Writes a message; in a response all records are answers. Throws `InvalidArgument` for names and texts that are too long. */
export function encodeDns({ id, isResponse, questions, records }: DnsMessage): Uint8Array {
  const writer = new ByteWriter()
  for (const word of [id, isResponse ? responseFlags : 0, questions.length, records.length, 0, 0]) {
    writer.raw(bigEndian(word))
  }
  for (const { name, type } of questions) {
    writeName(writer, name)
    writer.raw(bigEndian(type))
    writer.raw(bigEndian(internet))
  }
  for (const record of records) {
    writeName(writer, record.name)
    writer.raw(bigEndian(recordTypes[record.type]))
    writer.raw(bigEndian(internet))
    writer.raw(bigEndian(record.ttlSeconds >>> 16))
    writer.raw(bigEndian(record.ttlSeconds))
    const data = new ByteWriter()
    writeData(data, record)
    writer.raw(bigEndian(data.length))
    writer.raw(data.view())
  }
  return writer.take()
}

function bigEndian(word: number): Uint8Array {
  return Uint8Array.of(word >>> 8, word)
}

function writeName(writer: ByteWriter, name: DnsName): void {
  const start = writer.length
  for (const label of name) {
    const bytes = utf8(label)
    if (bytes.length === 0 || bytes.length > labelBytesMax) throw tooLong(`"${label}"`, labelBytesMax)
    writer.u8(bytes.length)
    writer.raw(bytes)
  }
  writer.u8(0)
  if (writer.length - start > nameBytesMax) throw tooLong(name.join('.'), nameBytesMax)
}

function writeData(writer: ByteWriter, data: DnsData): void {
  switch (data.type) {
    case 'A':
    case 'AAAA':
      return writer.raw(ipBytes(data.address))
    case 'PTR':
      return writeName(writer, data.target)
    case 'SRV':
      for (const word of [data.priority, data.weight, data.port]) writer.raw(bigEndian(word))
      return writeName(writer, data.target)
    case 'TXT':
      // A record has at least one text, which may be empty.
      for (const one of data.texts.length === 0 ? [''] : data.texts) {
        const bytes = utf8(one)
        if (bytes.length > nameBytesMax) throw tooLong(`"${one}"`, nameBytesMax)
        writer.u8(bytes.length)
        writer.raw(bytes)
      }
  }
}

function tooLong(what: string, max: number): NitroError {
  return new NitroError('InvalidArgument', `${what} does not fit into DNS: it must have 1 to ${max} bytes`)
}

/** Throws `MalformedFrame`. */
export function decodeDns(packet: Uint8Array): DnsMessage {
  const reader = new PacketReader(packet)
  const [id, flags, questionCount, ...counts] = [1, 2, 3, 4, 5, 6].map(() => reader.u16()) as [number, number, number]
  const recordCount = counts.reduce((sum, count) => sum + count, 0)
  if (questionCount + recordCount > partsMax) throw malformed('too many parts')
  const questions: DnsQuestion[] = []
  for (let i = 0; i < questionCount; i++) {
    questions.push({ name: reader.name(), type: reader.u16() })
    reader.u16()
  }
  const records: DnsRecord[] = []
  for (let i = 0; i < recordCount; i++) {
    const record = readRecord(reader)
    if (record !== undefined) records.push(record)
  }
  return { id, isResponse: (flags & 0x8000) !== 0, questions, records }
}

/** A record; undefined if its type or class is another one. */
function readRecord(reader: PacketReader): DnsRecord | undefined {
  const name = reader.name()
  const type = reader.u16()
  const isInternet = (reader.u16() & ~flushBit) === internet
  const ttlSeconds = reader.u16() * 0x1_0000 + reader.u16()
  const end = reader.u16() + reader.at
  if (end > reader.end) throw malformed('a record is longer than its packet')
  const data = isInternet ? readData(reader, type, end) : undefined
  if (data !== undefined && reader.at !== end) throw malformed('a record has another length than it says')
  reader.at = end
  return data === undefined ? undefined : { ...data, name, ttlSeconds }
}

function readData(reader: PacketReader, type: number, end: number): DnsData | undefined {
  switch (type) {
    case recordTypes.A:
      return { type: 'A', address: ipText(reader.bytes(4)) }
    case recordTypes.AAAA:
      return { type: 'AAAA', address: ipText(reader.bytes(16)) }
    case recordTypes.PTR:
      return { type: 'PTR', target: reader.name() }
    case recordTypes.SRV:
      return { type: 'SRV', priority: reader.u16(), weight: reader.u16(), port: reader.u16(), target: reader.name() }
    case recordTypes.TXT: {
      const texts: string[] = []
      while (reader.at < end) texts.push(text(reader.bytes(reader.u8())))
      return { type: 'TXT', texts }
    }
    default:
      return undefined
  }
}

class PacketReader {
  at = 0
  readonly end: number
  private readonly packet: Uint8Array

  constructor(packet: Uint8Array) {
    this.packet = packet
    this.end = packet.length
  }

  u8(): number {
    const byte = this.packet[this.at++]
    if (byte === undefined) throw malformed('it ends too early')
    return byte
  }

  u16(): number {
    return this.u8() * 0x100 + this.u8()
  }

  bytes(length: number): Uint8Array {
    const start = this.at
    if (start + length > this.end) throw malformed('it ends too early')
    this.at += length
    return this.packet.subarray(start, this.at)
  }

  /** A name, whose end may be that of an earlier one: a pointer of two bytes says where. */
  name(): DnsName {
    const labels: string[] = []
    let back: number | undefined
    // Each pointer leads to before the place where the present piece began, so there are no circles.
    let pieceStart = this.at
    let length = 1
    for (;;) {
      const size = this.u8()
      if (size === 0) break
      if (size >= 0xc0) {
        const target = (size & 0x3f) * 0x100 + this.u8()
        if (target >= pieceStart) throw malformed('a pointer leads forward')
        back ??= this.at
        this.at = target
        pieceStart = target
        continue
      }
      if (size > labelBytesMax) throw malformed('a label of an unknown kind')
      length += size + 1
      if (length > nameBytesMax) throw malformed('a name is too long')
      labels.push(text(this.bytes(size)))
    }
    if (back !== undefined) this.at = back
    return labels
  }
}

function malformed(why: string): NitroError {
  return new NitroError('MalformedFrame', `malformed DNS message: ${why}`)
}

/** Whether two names are the same: case does not count. */
export function isSameName(one: DnsName, other: DnsName): boolean {
  return one.length === other.length && one.every((label, i) => label.toLowerCase() === other[i]?.toLowerCase())
}
