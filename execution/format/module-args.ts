/**
 * Decodes the arguments of the modules program, which deploys WebAssembly programs. Arguments and results are canonical
 * maps:
 *
 *   deploy     name, module; and from the node that has checked it: methods, delayMs     gives a `Deployment` and `inMs`
 *   rollback   name                                                                      gives a `Deployment`
 *   remove     name
 *   check      as a client's deploy; a query that the node answers by itself             gives bytes, methods
 *   awaits     name, version; a query                                                    gives isAwaited
 *   list       a query                                                                   gives programs: the `Deployment`s in force
 *
 * The checking node may add `warnings` to a deploy, whose result repeats them under flag 11, and to the answer of a check.
 */
import { ByteReader, Fields, NitroError, decodeValue, decodeValueFrom, isNitroError } from '../../base/index.ts'

/** Type tags of the canonical value encoding. */
const tags = { text: 8, bytes: 9, map: 11 } as const
/** The size allowed for everything but top-level strings and byte arrays. It is enough for the names of all methods. */
const restBytesMax = 20_000

/** The arguments of a method, which are read before the caller's rights are known. Throws `MalformedFrame`, `NotCanonical`. */
export function moduleFields(args: Uint8Array): Fields {
  const what = 'a request about a deployed program'
  if (!isQuickToDecode(args)) throw new NitroError('MalformedFrame', `${what} has too much beside its module`)
  return new Fields(decodeValue(args), what)
}

/**
 * Whether the arguments are small apart from top-level strings and byte arrays. Decoding a megabyte of small values
 * would take a third of a second.
 */
export function isQuickToDecode(args: Uint8Array): boolean {
  let end = restBytesMax
  if (args.length <= end) return true
  try {
    let reader = new ByteReader(args, 0, end)
    if (reader.u8() !== tags.map) return false
    for (let left = reader.uint(); left > 0; left--) {
      reader.blob()
      if (args[reader.at] === tags.text || args[reader.at] === tags.bytes) {
        const field = new ByteReader(args, reader.at + 1)
        end += field.blob().length
        if (field.at > end) return false
        reader = new ByteReader(args, field.at, Math.min(end, args.length))
      } else decodeValueFrom(reader)
    }
    return true
  } catch (error) {
    if (!isNitroError(error)) throw error
    return false
  }
}
