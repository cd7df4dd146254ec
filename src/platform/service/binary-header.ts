/** Decodes the binary metadata of gRPC and Connect. */
import { NitroError } from '../../../base/index.ts'

/**
 * Returns the values of a header whose name ends in `-bin`, which clients send in base64, or an empty list if it is
 * absent: `const [trace] = binaryHeader(context.headers, 'trace-bin')`. Throws `InvalidArgument`.
 */
export function binaryHeader(headers: ReadonlyMap<string, string>, name: string): Uint8Array[] {
  return (headers.get(name.toLowerCase())?.split(',') ?? []).map((value) => {
    const [, digits] = /^([A-Za-z\d+/]*)={0,2}$/.exec(value.trim()) ?? []
    if (digits === undefined || digits.length % 4 === 1)
      throw new NitroError('InvalidArgument', `the header ${name} is not base64`)
    return new Uint8Array(Buffer.from(digits, 'base64'))
  })
}
