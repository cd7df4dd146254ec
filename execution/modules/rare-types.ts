/**
 * Counts the rare function types of a module. V8 keeps each type that it has compiled until the process exits, and aborts
 * at a million. A member refuses modules long before that, but a Byzantine member skips the check, so on BFT the machine
 * limits them too. Common types need no limit, since there are fewer than 30,000 of them.
 */
import { ByteReader, isNitroError } from '../../base/index.ts'

const headerBytes = 8
const sectionIds = { custom: 0, types: 1 } as const
const i32 = 0x7f
const commonParametersMax = 6
/** No valid module has more. */
const typesMax = 200

/** A type is common if it has at most one result, and few parameters or only `i32`. Unreadable bytes count as the worst module. */
export function countRareTypes(module: Uint8Array): number {
  try {
    const reader = new ByteReader(module)
    reader.pass(headerBytes)
    let id = reader.u8()
    for (; id === sectionIds.custom; id = reader.u8()) vector(reader)
    return id === sectionIds.types ? countIn(new ByteReader(vector(reader))) : 0
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) return typesMax
    throw thrown
  }
}

function countIn(section: ByteReader): number {
  let rare = 0
  for (let left = Math.min(paddedUint(section), typesMax); left > 0; left--) {
    section.pass(1)
    const parameters = vector(section)
    const results = vector(section)
    if (results.length > 1 || (parameters.length > commonParametersMax && parameters.some((type) => type !== i32)))
      rare++
  }
  return rare
}

function vector(reader: ByteReader): Uint8Array {
  return reader.raw(paddedUint(reader))
}

/** WebAssembly allows padding up to five bytes, which `ByteReader.uint` refuses. */
function paddedUint(reader: ByteReader): number {
  let value = 0
  for (let shift = 0; shift < 35; shift += 7) {
    const byte = reader.u8()
    value += (byte & 0x7f) * 2 ** shift
    if (byte < 0x80) break
  }
  return value
}
