/**
 * Parses the `.wast` scripts of the official WebAssembly test suite. Wabt assembles the modules, but its package cannot
 * parse whole scripts.
 */
import { wat } from '../support/wasm.ts'
import { f32, f64, i32, i64 } from '../../execution/wasm/opcodes.ts'

/** A list in brackets. Its items are lists, words, and strings with their quotes. */
export interface List {
  readonly items: readonly (List | string)[]
  readonly text: string
  readonly line: number
}

export function listsOf(script: string): List[] {
  const open: { items: (List | string)[]; from: number; line: number }[] = [{ items: [], from: 0, line: 0 }]
  let [line, comments] = [1, 0]
  const tokens = /\(;|;;[^\n]*|"(?:[^"\\]|\\.)*"|[()\n]|[^\s()";]+/g
  const inComment = /\(;|;\)|\n/g
  for (let at = 0; ;) {
    const pattern = comments > 0 ? inComment : tokens
    pattern.lastIndex = at
    const [token] = pattern.exec(script) ?? []
    if (token === undefined) return open[0]?.items.filter((item) => typeof item !== 'string') ?? []
    at = pattern.lastIndex
    if (token === '\n') line++
    else if (token === '(;' || token === ';)') comments += token === '(;' ? 1 : -1
    else if (token === '(') open.push({ items: [], from: at - 1, line })
    else if (token === ')') {
      const { from, ...list } = open.pop() as (typeof open)[number]
      open.at(-1)?.items.push({ ...list, text: script.slice(from, at) })
    } else if (!token.startsWith(';;')) open.at(-1)?.items.push(token)
  }
}

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' }

export function bytesOf(string: string): Buffer {
  const parts = [...string.slice(1, -1).matchAll(/\\u\{(\w+)\}|\\([\da-f]{2})|\\(.)|[^\\]+/gi)]
  return Buffer.concat(
    parts.map(([plain, point, byte, letter]) => {
      if (byte !== undefined) return Buffer.from(byte, 'hex')
      if (point !== undefined) return Buffer.from(String.fromCodePoint(Number.parseInt(point, 16)))
      return Buffer.from(letter === undefined ? plain : (escapes[letter] ?? letter))
    }),
  )
}

/** Wabt's wrapper cuts characters to one byte. */
const escaped = (character: string): string => Buffer.from(character).toString('hex').replaceAll(/../g, '\\$&')

/** Returns undefined for a quoted module, which tests text parsers. Throws if wabt cannot assemble the module. */
export function moduleOf({ items, text }: List): Uint8Array | undefined {
  if (items.includes('quote')) return undefined
  if (!items.includes('binary')) return wat(text.replaceAll(/[^\0-~]/gu, escaped))
  return Buffer.concat(
    items.flatMap((item) => (typeof item === 'string' && item.startsWith('"') ? [bytesOf(item)] : [])),
  )
}

/** `bits` is undefined where any NaN will do. */
export interface Constant {
  readonly type: number
  readonly bits: bigint | undefined
}

const types: Readonly<Record<string, number>> = { i32, i64, f32, f64 }

export function constantOf({ items, text }: List): Constant {
  const [instruction, literal] = items as [string, string]
  const type = types[instruction.slice(0, 3)] as number
  if (type === i32 || type === i64) {
    const size = BigInt(literal.replaceAll(/[-+_]/g, ''))
    return { type, bits: BigInt.asUintN(type === i32 ? 32 : 64, literal.startsWith('-') ? -size : size) }
  }
  return { type, bits: /^nan:[ac]/.test(literal) ? undefined : floatBits(text, type) }
}

const floats = new Map<string, bigint>()

/** The bits are the last bytes of a module that has only this global. */
function floatBits(text: string, type: number): bigint {
  const known = floats.get(text)
  if (known !== undefined) return known
  const bytes = Buffer.from(wat(`(module (global ${type === f32 ? 'f32' : 'f64'} ${text}))`))
  const bits = type === f32 ? BigInt(bytes.readUInt32LE(bytes.length - 5)) : bytes.readBigUInt64LE(bytes.length - 9)
  floats.set(text, bits)
  return bits
}
