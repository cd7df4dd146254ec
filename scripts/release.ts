/** The build's part in letting a process outlast the replacement of the package: see `src/release/index.ts`. */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import type { OutputChunk, Plugin } from 'rolldown'
import { Visitor } from 'rolldown/utils'

export const archiveName = 'nitrostate-code.bin'
const loaderPath = 'src/release/index.js'
const hashBytes = 32
const quickQuality = 6

/** Passes each `import()` of a chunk or a library through `importFromRelease`. Users' bundlers still see the `import()`. */
export const guardImports: Plugin = {
  name: 'guard imports',
  renderChunk(code, { fileName }) {
    if (!code.includes('import("')) return null
    const pieces: string[] = []
    let at = 0
    const visitor = new Visitor({
      ImportExpression({ source, start, end }) {
        if (source.type !== 'Literal' || String(source.value).startsWith('node:')) return
        pieces.push(code.slice(at, start), `importGuarded(() => ${code.slice(start, end)})`)
        at = end
      },
    })
    visitor.visit(this.parse(code))
    if (at === 0) return null
    const loader = posix.relative(posix.dirname(fileName), loaderPath)
    return `${pieces.join('')}${code.slice(at)}\nimport { importFromRelease as importGuarded } from "${loader}";\n`
  },
}

export function archiveOf(chunks: readonly OutputChunk[]): Buffer {
  const sorted = chunks.toSorted((one, other) => (one.fileName < other.fileName ? -1 : 1))
  let end = 0
  const index = Object.fromEntries(
    sorted.map(({ fileName, code }) => [fileName, [end, (end += Buffer.byteLength(code))]]),
  )
  const content = `${JSON.stringify(index)}\n${sorted.map(({ code }) => code).join('')}`
  return Buffer.concat([createHash('sha256').update(content).digest(), compress(content, quickQuality)])
}

/** The same archive in a sixth fewer bytes, which takes many seconds. A running process sees no change, since the hash stays. */
export function smallestFormOf(archive: Buffer): Buffer {
  const content = brotliDecompressSync(archive.subarray(hashBytes))
  return Buffer.concat([archive.subarray(0, hashBytes), compress(content, constants.BROTLI_MAX_QUALITY)])
}

function compress(content: string | Buffer, quality: number): Buffer {
  const params = { [constants.BROTLI_PARAM_QUALITY]: quality, [constants.BROTLI_PARAM_LGWIN]: 23 }
  return brotliCompressSync(content, { params })
}
