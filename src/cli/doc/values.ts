/** Formats the values of a document for the CLI, as an indented outline and as JSON. */
import { isBytes, withShortDataUrls } from '../../../base/index.ts'
import type { Value, ValueMap } from '../../../base/index.ts'
import { documentLimits } from '../../../execution/format/document-codec.ts'
import { displayBytes, escapeText } from '../bytes-text.ts'

/** Whether a value is a map: a plain object. */
export function isMap(value: Value): value is ValueMap {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isBytes(value)
}

/** Converts a value for JSON: bytes become `{"base64": ...}`, and bigints become strings. */
export function jsonValue(value: Value): unknown {
  if (typeof value === 'bigint') return String(value)
  if (isBytes(value)) return { base64: Buffer.from(value).toString('base64') }
  if (Array.isArray(value)) return value.map(jsonValue)
  if (!isMap(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, jsonValue(one)]))
}

const shownBytes = 16

/**
 * Replaces large bytes and `data:` URLs by their start and their length. Programs may read the output, so only what is
 * longer than an update in one piece is shortened, and in a text only what is longer than a document in one piece.
 */
export function withShortImages(all: Value, isYjs: boolean): { readonly value: Value; readonly isShortened: boolean } {
  const { updateBytes, foldedBytes } = documentLimits
  let isShortened = false
  const shorten = (value: Value): Value => {
    if (Array.isArray(value)) return value.map(shorten)
    if (isMap(value)) return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, shorten(one)]))
    let short = value
    if (typeof value === 'string') short = withShortDataUrls(value, isYjs ? updateBytes : foldedBytes)
    else if (isBytes(value) && value.length > updateBytes)
      short = `${displayBytes(value.subarray(0, shownBytes))}... (${value.length} bytes)`
    isShortened ||= !Object.is(short, value)
    return short
  }
  return { value: shorten(all), isShortened }
}

/**
 * Formats a value as indented lines: `name: value`, `- element`, and multi-line text below its name. Every line of a
 * text is indented, so a text cannot imitate another field. The caller must escape control characters for a terminal.
 */
export function outline(value: Value, indent = ''): string {
  if (Array.isArray(value)) return value.map((one: Value) => `${indent}-${nestedText(one, indent)}`).join('')
  if (isMap(value)) {
    return Object.entries(value)
      .map(([name, one]) => `${indent}${escapeText(name)}:${nestedText(one, indent)}`)
      .join('')
  }
  return `${indent}${scalar(value)}\n`
}

function nestedText(value: Value, indent: string): string {
  const deeper = `${indent}  `
  if (typeof value === 'string' && /[\n\r\u2028\u2029]/.test(value)) {
    const lines = value.split(/\r\n|[\n\r\u2028\u2029]/)
    return `\n${lines.map((line) => (line === '' ? '\n' : `${deeper}${line}\n`)).join('')}`
  }
  const isDeep = Array.isArray(value) ? value.length > 0 : isMap(value) && Object.keys(value).length > 0
  return isDeep ? `\n${outline(value, deeper)}` : ` ${scalar(value)}\n`
}

/** A value on one line. */
function scalar(value: Value): string {
  if (typeof value === 'string') return value === '' ? '""' : value
  if (isBytes(value)) return value.length === 0 ? '0x' : displayBytes(value)
  if (Array.isArray(value)) return '[]'
  return isMap(value) ? '{}' : String(value)
}

/** Formats a value as one line of JSON, for the description of a change. */
export function brief(value: Value | undefined): string {
  return value === undefined ? 'nothing' : escapeText(JSON.stringify(jsonValue(value)))
}
