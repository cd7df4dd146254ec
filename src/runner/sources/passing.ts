/** Lets many bytes pass through a process that is to stay small. */

const collectEveryBytes = 1 << 20

/**
 * The same chunks. V8 frees used buffers only when there are some 9 MB of them, and the process keeps that memory. Where Node was started
 * with `--expose-gc`, as a runner's is, they are collected sooner.
 */
export async function* passing<Chunk extends Uint8Array>(chunks: AsyncIterable<Chunk>): AsyncGenerator<Chunk> {
  const { gc } = globalThis as { readonly gc?: () => void }
  let bytes = 0
  for await (const chunk of chunks) {
    yield chunk
    bytes += chunk.length
    if (bytes < collectEveryBytes) continue
    bytes = 0
    gc?.()
  }
}
