/**
 * DNS messages (RFC 1035) with the record types that service discovery needs (RFC 2782, RFC 6763). dns-packet encodes
 * and parses them. This file adds the limits that the library does not check.
 */
import dns from 'dns-packet'
import type { Answer, RecordType } from 'dns-packet'
import { NitroError, messageOf } from '../../../../base/index.ts'

/** The most questions and records in a received packet. */
const partsMax = 256
/** The header's counts of questions, answers, authority records and additional records. */
const countOffsets = [4, 6, 8, 10]
/** 255 on the wire, with the first length byte and the empty root label. */
const nameBytesMax = 253
const labelBytesMax = 63
const textBytesMax = 255
/**
 * dns-packet reads past the end of a truncated record without an error, and then loses its position. With room for the
 * longest record behind the packet, the number of bytes that it has read reveals the truncation.
 */
const overrun = Buffer.alloc(0x1_0000, 0xff)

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
  return dns.encode({
    id,
    type: isResponse ? 'response' : 'query',
    flags: isResponse ? dns.AUTHORITATIVE_ANSWER : 0,
    questions: questions.map(({ name, type }) => ({ name: joinName(name), type: type as RecordType })),
    answers: records.map(answerOf),
  })
}

function answerOf(record: DnsRecord): Answer {
  const common = { name: joinName(record.name), ttl: record.ttlSeconds }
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
  return checkLength(name.map((label) => checkLength(label, 1, labelBytesMax)).join('.'), 0, nameBytesMax) || '.'
}

function checkLength(text: string, min: number, max: number): string {
  const length = Buffer.byteLength(text)
  if (length >= min && length <= max) return text
  throw new NitroError('InvalidArgument', `"${text}" does not fit into DNS: it must have ${min} to ${max} bytes`)
}

/** Parses an untrusted packet. Throws `MalformedFrame`. */
export function decodeDns(packet: Uint8Array): DnsMessage {
  const bytes = Buffer.concat([packet, overrun])
  try {
    if (countOffsets.reduce((sum, at) => sum + bytes.readUInt16BE(at), 0) > partsMax) throw new Error('too many parts')
    const { id = 0, type, questions = [], answers = [], authorities = [], additionals = [] } = dns.decode(bytes)
    if ((dns.decode.bytes ?? 0) > packet.length) throw new Error('it ends too early')
    return {
      id,
      isResponse: type === 'response',
      questions: questions.map((question) => ({ name: splitName(question.name), type: question.type })),
      records: [...answers, ...authorities, ...additionals].flatMap((answer) => recordOf(answer) ?? []),
    }
  } catch (error) {
    throw new NitroError('MalformedFrame', `malformed DNS message: ${messageOf(error)}`)
  }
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
