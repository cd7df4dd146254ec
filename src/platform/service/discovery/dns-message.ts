/**
 * DNS messages (RFC 1035) with the record types that service discovery needs (RFC 2782, RFC 6763). dns-packet encodes
 * and parses them. This file adds the limits that the library does not check.
 */
import dnsPacket from 'dns-packet'
import type { Answer, Question, RecordType } from 'dns-packet'
import { NitroError, messageOf } from '../../../../base/index.ts'

/** The most questions and records in a received packet. */
const partsMax = 256
/** The header's counts of questions, answers, authority records and additional records. */
const countOffsets = [4, 6, 8, 10]
/** 255 on the wire, with the first length byte and the empty root label. */
const nameBytesMax = 253
const labelBytesMax = 63
const textBytesMax = 255
const headerBytes = 12
const responseFlag = 0x8000
/** Type, class, time to live and data length, which follow the name of a record. */
const recordFieldsBytes = 10
/** The numbers of A, PTR, TXT, AAAA and SRV. */
const usedTypes = new Set([1, 12, 16, 28, 33])

/** The library's parser for one part of a packet. It leaves the number of bytes that it has read in `bytes`. */
interface PartCodec<T> {
  readonly decode: ((packet: Buffer, offset: number) => T) & { readonly bytes: number }
}

/** These exports are missing from the library's types. */
const parts = dnsPacket as unknown as {
  readonly name: PartCodec<string>
  readonly question: PartCodec<Question>
  readonly answer: PartCodec<Answer>
}

/** Labels from left to right. A label that contains dots is written and read as several labels. */
export type DnsName = readonly string[]

interface DnsQuestion {
  readonly name: DnsName
  readonly type: RecordType | 'ANY'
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
  /** Sets the cache-flush bit, which says that no other responder has this name (RFC 6762, section 10.2). It is not read. */
  readonly isUnique?: boolean
}

export interface DnsMessage {
  readonly id: number
  readonly isResponse: boolean
  readonly questions: readonly DnsQuestion[]
  /** The records of all sections, without those of other types than in `DnsData`. */
  readonly records: readonly DnsRecord[]
}

/** Encodes a message, with all records as answers. Throws `InvalidArgument` for names and texts that are too long. */
export function encodeDns({ id, isResponse, questions, records }: DnsMessage): Uint8Array {
  return dnsPacket.encode({
    id,
    type: isResponse ? 'response' : 'query',
    flags: isResponse ? dnsPacket.AUTHORITATIVE_ANSWER : 0,
    questions: questions.map(({ name, type }) => ({ name: joinName(name), type: type as RecordType })),
    answers: records.map(answerOf),
  })
}

function answerOf(record: DnsRecord): Answer {
  const common = { name: joinName(record.name), ttl: record.ttlSeconds, flush: record.isUnique === true }
  switch (record.type) {
    case 'A':
    case 'AAAA':
      // A zone, as in fe80::1%eth0, has no meaning on other machines.
      return { ...common, type: record.type, data: record.address.replace(/%.*/, '') }
    case 'PTR':
      return { ...common, type: 'PTR', data: joinName(record.target) }
    case 'SRV': {
      const { priority, weight, port, target } = record
      return { ...common, type: 'SRV', data: { priority, weight, port, target: joinName(target) } }
    }
    case 'TXT':
      return { ...common, type: 'TXT', data: record.texts.map((text) => checkLength(text, 0, textBytesMax)) }
  }
}

function joinName(name: DnsName): string {
  // The library drops a dot beside a line break, which would merge two labels.
  if (name.some((label) => /[\n\r\u2028\u2029]/.test(label)))
    throw new NitroError('InvalidArgument', 'a name with a line break does not fit into DNS')
  return checkLength(name.map((label) => checkLength(label, 1, labelBytesMax)).join('.'), 0, nameBytesMax) || '.'
}

function checkLength(text: string, min: number, max: number): string {
  const length = Buffer.byteLength(text)
  if (length >= min && length <= max) return text
  throw new NitroError('InvalidArgument', `"${text}" does not fit into DNS: it must have ${min} to ${max} bytes`)
}

/** Parses an untrusted packet. Throws `MalformedFrame`. */
export function decodeDns(packet: Uint8Array): DnsMessage {
  try {
    return readMessage(Buffer.from(packet.buffer, packet.byteOffset, packet.length))
  } catch (error) {
    throw new NitroError('MalformedFrame', `malformed DNS message: ${messageOf(error)}`)
  }
}

/**
 * Gives the library one record at a time. Its parser for whole packets does not check the lengths of records, and
 * fails on a malformed record of a type that we do not need.
 */
function readMessage(packet: Buffer): DnsMessage {
  const [questionCount = 0, ...recordCounts] = countOffsets.map((offset) => packet.readUInt16BE(offset))
  const recordCount = recordCounts.reduce((sum, count) => sum + count, 0)
  if (questionCount + recordCount > partsMax) throw new Error('too many parts')
  let at = headerBytes
  const questions: DnsQuestion[] = []
  for (let i = 0; i < questionCount; i++) {
    const { name, type } = parts.question.decode(packet, at)
    questions.push({ name: splitName(name), type })
    at += parts.question.decode.bytes
  }
  const records: DnsRecord[] = []
  for (let i = 0; i < recordCount; i++) {
    parts.name.decode(packet, at)
    const fieldsAt = at + parts.name.decode.bytes
    const dataAt = fieldsAt + recordFieldsBytes
    const end = dataAt + packet.readUInt16BE(dataAt - 2)
    if (end > packet.length) throw new Error('a record is longer than its packet')
    if (usedTypes.has(packet.readUInt16BE(fieldsAt))) {
      const record = recordOf(parts.answer.decode(packet.subarray(0, end), at))
      if (at + parts.answer.decode.bytes !== end) throw new Error('a record has the wrong length')
      if (record !== undefined) records.push(record)
    }
    at = end
  }
  return { id: packet.readUInt16BE(0), isResponse: (packet.readUInt16BE(2) & responseFlag) !== 0, questions, records }
}

/** Returns undefined for the types and classes that discovery does not use. */
function recordOf(answer: Answer): DnsRecord | undefined {
  if (answer.type === 'OPT' || answer.class !== 'IN') return undefined
  const common = { name: splitName(answer.name), ttlSeconds: answer.ttl ?? 0 }
  switch (answer.type) {
    case 'A':
      return { ...common, type: 'A', address: answer.data }
    case 'AAAA':
      // The library may shorten another run of zeros than RFC 5952 does, which URLs follow.
      return { ...common, type: 'AAAA', address: new URL(`http://[${answer.data}]`).hostname.slice(1, -1) }
    case 'PTR':
      return { ...common, type: 'PTR', target: splitName(answer.data) }
    case 'SRV': {
      const { priority = 0, weight = 0, port, target } = answer.data
      return { ...common, type: 'SRV', priority, weight, port, target: splitName(target) }
    }
    case 'TXT':
      return { ...common, type: 'TXT', texts: [answer.data].flat().map(String) }
    default:
      return undefined
  }
}

function splitName(name: string): DnsName {
  return name === '.' ? [] : name.split('.')
}

/** Whether two names are equal, ignoring case. */
export function isSameName(one: DnsName, other: DnsName): boolean {
  return one.length === other.length && one.every((label, i) => label.toLowerCase() === other[i]?.toLowerCase())
}
