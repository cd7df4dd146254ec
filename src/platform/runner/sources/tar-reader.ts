/** Reads the files, directories and symbolic links of a tar archive as a stream, with tar-stream. */
import { pipeline } from 'node:stream'
import type { Readable, Writable } from 'node:stream'
import { extract } from 'tar-stream'
import type { Header } from 'tar-stream'
import { blockBytes } from './tar.ts'
import type { TarEntry } from './tar.ts'

/** An entry whose content, if it is a file, must be read before the next entry. */
export interface StreamedEntry extends TarEntry {
  readonly content: AsyncIterable<Buffer>
}

const types: Partial<Record<Header['type'], TarEntry['type']>> = {
  file: 'file',
  directory: 'directory',
  symlink: 'link',
}

/** The most bytes of headers and padding in a row. Limits on the sizes of files do not count these. */
const gapBytesMax = 2 << 20

/** Throws if the archive is damaged, or has another kind of entry. */
export async function* readTar(archive: Readable): AsyncGenerator<StreamedEntry> {
  let offset = 0
  let contentEnd = 0
  async function* limitGaps(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      offset += chunk.length
      if (offset > contentEnd + gapBytesMax) throw new Error(`more than ${gapBytesMax} bytes belong to no file`)
      yield chunk
    }
  }
  // Accepts the old headers of Unix V7 too. The types of tar-stream lack this option.
  const entries = extract({ allowUnknownFormat: true } as object)
  const failure = new Promise((resolve) => pipeline(archive, limitGaps, entries as unknown as Writable, resolve))
  for await (const stream of entries) {
    const entry = entryOf(stream.header)
    contentEnd = stream.offset + blockBytes + entry.bytes
    yield { ...entry, content: contentOf(stream as AsyncIterable<Buffer>, failure) }
    stream.resume()
  }
  // tar-stream does not require the empty block that ends an archive.
  if (offset < contentEnd + blockBytes) throw new Error('Unexpected end of data')
}

/** The stream of an entry may report only that it was destroyed. The pipeline's error has the cause. */
async function* contentOf(stream: AsyncIterable<Buffer>, failure: Promise<unknown>): AsyncGenerator<Buffer> {
  try {
    yield* stream
  } catch (error) {
    throw (await failure) ?? error
  }
}

function entryOf({ type: tarType, name: path, size, mode, linkname }: Header): TarEntry {
  const type = types[tarType]
  if (type === undefined) throw new Error(`${path} is neither a file, a directory nor a symbolic link`)
  return { type, path, bytes: type === 'file' ? size : 0, isExecutable: (mode & 0o100) !== 0, target: linkname ?? '' }
}
