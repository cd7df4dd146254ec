/** Decompresses the gzip request bodies of service calls, up to the maximum message size. */
import { gunzip } from 'node:zlib'
import { invalid, tooLarge, unsupported } from './errors.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** The body as it was before `encoding`. Throws or rejects if it can't be unpacked, or is too large then. */
export function decompress(body: Uint8Array, encoding: string | undefined, bytesMax: number): MaybePromise<Uint8Array> {
  if (encoding === undefined || /^(?:identity)?$/i.test(encoding)) return body
  if (!/^(?:x-)?gzip$/i.test(encoding)) {
    const message = `bodies are taken plain or as gzip, not as ${JSON.stringify(encoding)}`
    throw unsupported(message, { 'accept-encoding': 'gzip' })
  }
  return new Promise((resolve, reject) => {
    gunzip(body, { maxOutputLength: bytesMax }, (error: NodeJS.ErrnoException | null, whole) => {
      if (error === null) resolve(whole)
      else reject(error.code === 'ERR_BUFFER_TOO_LARGE' ? tooLarge(bytesMax) : invalid('the body is no valid gzip'))
    })
  })
}
