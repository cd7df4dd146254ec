/** Decodes the text in HTTP bodies, by its declared charset or else by its byte order mark. */
// Loading this module also gives the decoder the multi-byte charsets, such as Shift_JIS.
import { normalizeEncoding } from '@exodus/bytes/encoding.js'
import { ChunkDecoder } from '../../../text/decoder.ts'
import { invalid, unsupported } from './errors.ts'

export class BodyDecoder {
  private readonly charset: string | undefined
  private readonly decoder: ChunkDecoder

  /** Throws if the charset is not supported. */
  constructor(charset: string | undefined) {
    if (charset !== undefined && (normalizeEncoding(charset) ?? 'replacement') === 'replacement') {
      throw unsupported(`the charset ${JSON.stringify(charset)} is not known; send UTF-8`)
    }
    this.charset = charset
    this.decoder = new ChunkDecoder(charset)
  }

  /** `field` names a part of a form. Throws `InvalidArgument`. */
  decode(chunk: Uint8Array, isLast: boolean, field?: string): string {
    try {
      return this.decoder.decode(chunk, isLast)
    } catch {
      const charset = this.charset ?? this.decoder.encoding
      const remedy =
        this.charset === undefined ? '; if it has another charset, name it: Content-Type: ...; charset=iso-8859-1' : ''
      const details = field === undefined ? { charset } : { charset, path: field }
      throw invalid(`${field ?? 'the body'} is not ${charset.toUpperCase()}${remedy}`, details)
    }
  }
}
