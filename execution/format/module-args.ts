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
import { Fields, decodeValue } from '../../base/index.ts'

/** The arguments of a method. Throws `MalformedFrame`, `NotCanonical`. */
export function moduleFields(args: Uint8Array): Fields {
  return new Fields(decodeValue(args), 'a request about a deployed program')
}
