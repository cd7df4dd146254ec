/**
 * Writes the tar headers (POSIX.1-2001, with pax records for long names) of an uploaded folder.
 *
 * A cluster recognizes unchanged code by the hash of its archive, so these bytes must never change.
 */

export interface TarEntry {
  readonly type: 'file' | 'directory' | 'link'
  readonly path: string
  readonly bytes: number
  readonly isExecutable: boolean
  /** The target of a symbolic link. */
  readonly target: string
}

export const blockBytes = 512
export const nameBytes = 100
export const typeFlags = { file: '0', directory: '5', link: '2' } as const

/** The end-of-archive marker. */
export const tarEnd: Buffer = Buffer.alloc(2 * blockBytes)

/** The zeros that fill the last block of a file's content. */
export function paddingAfter(bytes: number): Buffer {
  return Buffer.alloc((blockBytes - (bytes % blockBytes)) % blockBytes)
}

/** The header of an entry. It has no time and no owner, so equal folders give equal bytes. */
export function headerOf({ type, path, bytes, isExecutable, target }: TarEntry): Buffer {
  const long = Object.entries({ path, linkpath: target }).filter(([, text]) => Buffer.byteLength(text) > nameBytes)
  const own = header(typeFlags[type], path, bytes, isExecutable || type !== 'file' ? 0o755 : 0o644, target)
  if (long.length === 0) return own
  const records = Buffer.from(long.map(([name, text]) => paxRecord(name, text)).join(''))
  return Buffer.concat([header('x', 'pax', records.length, 0o644, ''), records, paddingAfter(records.length), own])
}

/** A record begins with its length, which includes the digits of the length itself. */
function paxRecord(name: string, text: string): string {
  const rest = ` ${name}=${text}\n`
  const bytes = Buffer.byteLength(rest)
  return `${bytes + String(bytes + String(bytes).length).length}${rest}`
}

function header(flag: string, path: string, bytes: number, mode: number, target: string): Buffer {
  const out = Buffer.alloc(blockBytes)
  const octal = (at: number, digits: number, value: number): number =>
    out.write(value.toString(8).padStart(digits, '0'), at)
  out.write(path, 0, nameBytes)
  for (const [at, value] of [mode, 0, 0].entries()) octal(100 + 8 * at, 7, value)
  octal(124, 11, bytes)
  octal(136, 11, 0)
  out.write(flag, 156)
  out.write(target, 157, nameBytes)
  out.write('ustar\x0000', 257)
  octal(148, 6, checksumOf(out))
  return out
}

export function checksumOf(bytes: Buffer): number {
  return bytes.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0)
}
