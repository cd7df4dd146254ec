/** Decodes files and standard input. The decoder and its library are loaded when there are bytes to decode. */
import { emptyBytes } from '../../base/index.ts'
import type { InputDecoder } from './decoder.ts'

/**
 * Decodes a whole input. `charset` is for formats that prescribe one. Throws `InvalidArgument`, which has `name` and the
 * line.
 */
export async function decodeInput(bytes: Uint8Array, name: string, charset?: string): Promise<string> {
  return (await import('./decoder.ts')).decodeInputSync(bytes, name, charset)
}

/** Decodes chunks as they arrive. Throws as {@link decodeInput} does. */
export async function* decodeChunks(chunks: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<string> {
  let decoder: InputDecoder | undefined
  for await (const chunk of chunks) {
    // Nothing may be awaited before the loop, because only the loop listens for the errors of a stream.
    decoder ??= new (await import('./decoder.ts')).InputDecoder(name)
    yield decoder.decode(chunk, false)
  }
  if (decoder !== undefined) yield decoder.decode(emptyBytes, true)
}
