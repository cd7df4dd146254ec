/**
 * The modules program. Arguments and results are canonical maps:
 *
 *   deploy     name, module; and from the node that has checked it: methods, delayMs     gives a `Deployment` and `inMs`
 *   rollback   name                                                                      gives a `Deployment`
 *   remove     name
 *   check      as a client's deploy; a query that the node answers by itself             gives bytes, methods
 *   awaits     name, version; a query                                                    gives isAwaited
 *   list       a query                                                                   gives programs: the `Deployment`s in force
 */
import { ByteReader, Fields, NitroError, decodeValue, decodeValueFrom, isNitroError } from '../../base/index.ts'

const what = 'a request about a deployed program'
/** Of canonical values. */
const tags = { bytes: 9, map: 11 } as const
/** Room for the names of all methods. */
const restBytesMax = 20_000

/** The arguments of a method. Throws `MalformedFrame`, `NotCanonical`. */
export function moduleFields(args: Uint8Array): Fields {
  if (args.length > restBytesMax && !isMostlyModule(args)) {
    throw new NitroError('MalformedFrame', `${what} has more than ${restBytesMax} bytes beside its module`)
  }
  return new Fields(decodeValue(args), what)
}

/** The name has to be read before the caller's rights are known, and a megabyte of small values would take half a second. */
function isMostlyModule(args: Uint8Array): boolean {
  const reader = new ByteReader(args, 0, restBytesMax)
  try {
    if (reader.u8() !== tags.map) return false
    for (let left = reader.uint(); left > 0; left--) {
      if (reader.latin1() !== 'module' || args[reader.at] !== tags.bytes) decodeValueFrom(reader)
      else return args.length - new ByteReader(args, reader.at + 1).blob().length <= restBytesMax
    }
  } catch (error) {
    if (!isNitroError(error)) throw error
  }
  return false
}
