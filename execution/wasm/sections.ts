/**
 * Parses the sections of a WebAssembly module. Everything except function bodies is validated here, so that no engine
 * can refuse to instantiate an accepted module.
 */
import { concatBytes, hex } from '../../base/index.ts'
import { wasmPageBytes } from './limits.ts'
import type { WasmLimits } from './limits.ts'
import { f32, f64, i32, i64, op, refusals } from './opcodes.ts'
import { ValidationError, Reader } from './reader.ts'

export const sectionIds = {
  custom: 0,
  types: 1,
  imports: 2,
  functions: 3,
  table: 4,
  memory: 5,
  globals: 6,
  exports: 7,
  start: 8,
  elements: 9,
  code: 10,
  data: 11,
  dataCount: 12,
  tags: 13,
} as const

/** The ids in the order in which sections must come. */
const sectionOrder: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 10, 11]
export const exportKinds = { function: 0, table: 1, memory: 2, global: 3 } as const
export const headerBytes = 8
const funcref = 0x70

export interface Signature {
  readonly takes: readonly number[]
  readonly gives: readonly number[]
}

export interface Global {
  readonly type: number
  readonly isMutable: boolean
  /** The whole definition. */
  readonly bytes: Uint8Array
}

/** An import or an export, and its offset in the module. */
interface NamedEntry {
  readonly name: string
  readonly byte: number
}

interface Size {
  readonly least: number
  readonly most: number | undefined
}

/** Reads a type of values. */
export function valueType(reader: Reader): number {
  const type = reader.u8()
  if (type >= f64 && type <= i32) return type
  if (type === 0x7b) return reader.refuse(refusals.simd)
  return type >= 0x63 && type <= 0x74 ? reader.refuse(refusals.references) : reader.malformed('a type is not known')
}

/** The constructor throws a `ValidationError`. */
export class Sections {
  readonly bytes: Uint8Array
  readonly limits: WasmLimits
  types: readonly Signature[] = []
  imports: readonly (NamedEntry & { readonly module: string })[] = []
  /** The signatures of all functions, the imported ones first. */
  functions: readonly Signature[] = []
  table: Size | undefined
  memory: Size | undefined
  globals: readonly Global[] = []
  exports: readonly (NamedEntry & { readonly kind: number; readonly index: number })[] = []
  start: number | undefined
  bodies: readonly Reader[] = []
  /** Where the data segments begin and end in memory. */
  data = { from: Infinity, to: 0 }
  /** The content of each section that is there, by id. */
  readonly contents = new Map<number, Uint8Array>()
  /** The header, and each section but the custom ones. */
  private readonly strippedParts: Uint8Array[] = []
  private dataCount: number | undefined
  private dataSegments = 0
  private elements = 0
  private typeValues = 0

  constructor(bytes: Uint8Array, limits: WasmLimits) {
    this.bytes = bytes
    this.limits = limits
    checkHeader(bytes)
    this.strippedParts.push(bytes.subarray(0, headerBytes))
    const reader = new Reader(bytes, headerBytes)
    for (let count = 1, place = -1; !reader.isDone; count++) {
      reader.mark = reader.at
      if (count > limits.sections) reader.refuse(`more than ${limits.sections} sections; strip the module`)
      const id = reader.u8()
      const content = reader.sized()
      if (id === sectionIds.custom) {
        content.name()
        continue
      }
      if (id === sectionIds.tags) reader.refuse(refusals.exceptions)
      if (sectionOrder.indexOf(id) <= place) reader.malformed(`section ${id} is not known, or out of order`)
      place = sectionOrder.indexOf(id)
      this.keep(bytes.subarray(reader.mark, reader.at))
      this.contents.set(id, content.rest())
      this.read(id, content)
      if (!content.isDone) content.malformed('a section is longer than its content')
    }
    if (this.imports.length + this.bodies.length !== this.functions.length) reader.malformed('functions lack code')
    if ((this.dataCount ?? this.dataSegments) !== this.dataSegments) reader.malformed('the count of data is wrong')
  }

  /** The module without its custom sections. */
  stripped(): Uint8Array {
    return concatBytes(this.strippedParts)
  }

  private keep(section: Uint8Array): void {
    this.strippedParts.push(section)
    const most = this.limits.bytes
    if (this.strippedParts.reduce((sum, { length }) => sum + length, 0) <= most) return
    throw new ValidationError(`code and data have more than ${most} bytes; build for size, as with -Os`)
  }

  private read(id: number, reader: Reader): void {
    const { limits } = this
    const all = <T>(what: string, most: number, read: (reader: Reader) => T): T[] =>
      reader.vector(what, most, () => read(reader))
    if (id === sectionIds.types) this.types = all('types', limits.types, (from) => this.signature(from))
    else if (id === sectionIds.imports) this.imports = all('imports', limits.imports, (from) => this.import(from))
    else if (id === sectionIds.functions) {
      this.functions = [...this.functions, ...all('functions', limits.functions, (from) => this.typeAt(from))]
    } else if (id === sectionIds.table) [this.table] = all('tables', 1, (from) => this.tableSize(from))
    else if (id === sectionIds.memory) [this.memory] = all('memories', 1, (from) => this.memorySize(from))
    else if (id === sectionIds.globals) this.globals = all('globals', limits.globals, global)
    else if (id === sectionIds.exports) this.readExports(reader)
    else if (id === sectionIds.start) this.readStart(reader)
    else if (id === sectionIds.elements) all('segments', limits.elements, (from) => this.elementSegment(from))
    else if (id === sectionIds.dataCount) this.dataCount = reader.u32()
    else if (id === sectionIds.code) this.bodies = all('functions', limits.functions, (from) => from.sized())
    else this.dataSegments = all('segments', limits.dataSegments, (from) => this.dataSegment(from)).length
  }

  private signature(reader: Reader): Signature {
    const form = reader.u8()
    if ([0x4e, 0x4f, 0x50, 0x5e, 0x5f].includes(form)) reader.refuse(refusals.collection)
    if (form !== 0x60) reader.malformed('a type is not that of a function')
    const takes = reader.vector('parameters', this.limits.parameters, () => valueType(reader))
    const gives = reader.vector('results', this.limits.results, () => valueType(reader))
    const most = this.limits.typeValues
    this.typeValues += takes.length + gives.length
    if (this.typeValues > most)
      reader.refuse(`more than ${most} parameters and results in all types; split the program`)
    return { takes, gives }
  }

  /** Reads the index of a type. */
  typeAt(reader: Reader): Signature {
    return this.types[reader.u32()] ?? reader.malformed('a type is named that is not there')
  }

  /** Reads the index of a function. */
  functionAt(reader: Reader): number {
    const index = reader.u32()
    return index < this.functions.length ? index : reader.malformed('a function is named that is not there')
  }

  private import(reader: Reader): Sections['imports'][number] {
    const byte = reader.at
    const module = reader.name()
    const name = reader.name()
    if (reader.u8() !== exportKinds.function) {
      const advice = name === '__linear_memory' ? 'this is an object file, so link it' : 'build without --import-memory'
      reader.refuse(`${quoteName(`${module}.${name}`)} is imported and no function; ${advice}`)
    }
    this.functions = [...this.functions, this.typeAt(reader)]
    return { module, name, byte }
  }

  private tableSize(reader: Reader): Size {
    if (reader.u8() !== funcref) reader.refuse(refusals.references)
    const size = sizeAt(reader)
    const most = this.limits.elements
    return size.least <= most ? size : reader.refuse(`a table of ${size.least} places, where ${most} are allowed`)
  }

  private memorySize(reader: Reader): Size {
    const size = sizeAt(reader)
    const { pages } = this.limits
    if ((size.most ?? size.least) > 65_536) reader.malformed('the memory has more than 4 GiB')
    if (size.least <= pages) return size
    const most = `${pages} (${(pages * wasmPageBytes) / 2 ** 20} MiB)`
    return reader.refuse(`the memory begins with ${size.least} pages, where ${most} are allowed; reduce stack and data`)
  }

  private readExports(reader: Reader): void {
    const { functions, globals, memory, table } = this
    const counts = [functions.length, table === undefined ? 0 : 1, memory === undefined ? 0 : 1, globals.length]
    const names = new Set<string>()
    this.exports = reader.vector('exports', this.limits.exports, () => {
      const byte = reader.at
      const name = reader.name()
      const kind = reader.u8()
      const index = reader.u32()
      if (index >= (counts[kind] ?? 0)) reader.malformed(`${quoteName(name)} is exported and not there`)
      if (names.has(name)) reader.malformed(`${quoteName(name)} is exported twice`)
      if (name.startsWith('~')) reader.refuse(`the export ${quoteName(name)} begins with ~; give it another name`)
      names.add(name)
      return { name, kind, index, byte }
    })
  }

  private readStart(reader: Reader): void {
    this.start = this.functionAt(reader)
    const { takes, gives } = this.functions[this.start] as Signature
    if (takes.length + gives.length > 0) reader.malformed('the start function has parameters or results')
  }

  private elementSegment(reader: Reader): void {
    const kind = reader.u32()
    if (kind !== 0 && kind !== 2) reader.refuse(kind === 1 ? refusals.passive : refusals.references)
    if (this.table === undefined || (kind === 2 && reader.u32() !== 0)) reader.malformed('a segment has no table')
    const offset = constant(reader, i32) >>> 0
    if (kind === 2 && reader.u8() !== 0) reader.refuse(refusals.references)
    const count = reader.count('further elements', this.limits.elements - this.elements)
    this.elements += count
    if (offset + count > this.table.least) reader.malformed('a segment does not fit into the table')
    for (let left = count; left > 0; left--) this.functionAt(reader)
  }

  private dataSegment(reader: Reader): void {
    const kind = reader.u32()
    if (kind === 1) reader.refuse(refusals.passive)
    if (this.memory === undefined || (kind !== 0 && (kind !== 2 || reader.u32() !== 0))) {
      reader.malformed('a segment has no memory')
    }
    const from = constant(reader, i32) >>> 0
    const to = from + reader.sized().rest().length
    if (to > this.memory.least * wasmPageBytes) reader.malformed('a segment does not fit into the memory')
    this.data = { from: Math.min(from, this.data.from), to: Math.max(to, this.data.to) }
  }
}

function checkHeader(bytes: Uint8Array): void {
  const header = hex(bytes.subarray(0, headerBytes))
  if (header === '0061736d01000000') return
  if (header === '0061736d0d000100')
    throw new ValidationError('this is a component; build a plain module, without WASI', 4)
  if (bytes.length === 0) throw new ValidationError('the file is empty; give the .wasm file that a compiler has made')
  throw new ValidationError('this is no WebAssembly of version 1; give the .wasm file that a compiler has made', 0)
}

function sizeAt(reader: Reader): Size {
  const kind = reader.u8()
  if (kind > 7) reader.malformed('a size is of no known kind')
  if (kind > 1) reader.refuse(kind < 4 ? refusals.threads : refusals.wideMemory)
  const least = reader.u32()
  const most = kind === 1 ? reader.u32() : undefined
  return least <= (most ?? least) ? { least, most } : reader.malformed('a size begins above its maximum')
}

function global(reader: Reader): Global {
  const from = reader.at
  const type = valueType(reader)
  const mutability = reader.u8()
  if (mutability > 1) reader.malformed('a global is neither constant nor mutable')
  constant(reader, type)
  return { type, isMutable: mutability === 1, bytes: reader.bytes.subarray(from, reader.at) }
}

const constantTypes: readonly number[] = [i32, i64, f32, f64]

/** Reads the immediate of a constant, and returns its value if it is an integer. */
export function constantAfter(reader: Reader, code: number): number {
  if (code === op.i32Const || code === op.i64Const) return reader.signed(code === op.i32Const ? 32 : 64)
  reader.skip(code === op.f32Const ? 4 : 8)
  return 0
}

/** The type of the constant that an instruction gives; undefined for other instructions. */
export function constantType(code: number): number | undefined {
  return code < op.i32Const ? undefined : constantTypes[code - op.i32Const]
}

function constant(reader: Reader, type: number): number {
  const reason = 'a global or a segment begins with something else than one constant of its type; build without -fPIC'
  const code = reader.u8()
  if (constantType(code) !== type) reader.refuse(reason)
  const value = constantAfter(reader, code)
  return reader.u8() === op.end ? value : reader.refuse(reason)
}

/** Quotes a name from a module for an error message, truncated and reduced to printable ASCII. */
export function quoteName(name: string): string {
  const plain = name.slice(0, 80).replaceAll(/[^ !#-~]/g, '?')
  return `"${plain}${name.length > 80 ? '...' : ''}"`
}

/**
 * Finds a function's name in the name section, or else in the exports. It is only used in messages, so a malformed name
 * section is ignored.
 */
export function functionName({ bytes, exports }: Sections, index: number): string | undefined {
  try {
    for (const reader = new Reader(bytes, headerBytes); !reader.isDone;) {
      const id = reader.u8()
      const content = reader.sized()
      if (id !== sectionIds.custom || content.name() !== 'name') continue
      while (!content.isDone) {
        const kind = content.u8()
        const names = content.sized()
        for (let left = kind === 1 ? names.u32() : 0; left > 0; left--) {
          if (names.u32() === index) return names.name()
          names.sized()
        }
      }
    }
  } catch (error) {
    if (!(error instanceof ValidationError)) throw error
  }
  return exports.find((one) => one.kind === exportKinds.function && one.index === index)?.name
}
