/** Reads the WebAssembly file for `nitrostate program deploy`, and derives the program's name from the file name. */
import { createReadStream } from 'node:fs'
import { basename, extname } from 'node:path'
import { NitroError, latin1, messageOf } from '../../../base/index.ts'
import { deployedName } from '../../../execution/index.ts'
import { homePath } from '../../server/index.ts'
import { withHint } from '../failure.ts'

/** Far above the size limit of a module, because compilers add megabytes of debug sections, which are not sent. */
const fileBytesMax = 64 << 20

const compilers: Readonly<Record<string, string>> = {
  '.c': 'clang --target=wasm32 -Os -nostdlib -Wl,--no-entry,--stack-first -I node_modules/nitrostate/guest FILE.c -o FILE.wasm',
  '.rs': 'rustc --target wasm32-unknown-unknown -O --crate-type cdylib FILE.rs',
  '.ts': 'npx asc FILE.ts -O3 --runtime stub --use abort= -o FILE.wasm',
  '.wat': 'wat2wasm FILE.wat',
}

/**
 * Throws `InvalidArgument` if the file cannot be read, and `InvalidModule` if it lacks the WebAssembly magic number or
 * is too large.
 */
export async function readModule(file: string): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  try {
    for await (const chunk of createReadStream(homePath(file), { end: fileBytesMax })) chunks.push(chunk as Uint8Array)
  } catch (error) {
    const reasons: Readonly<Record<string, string>> = { ENOENT: 'there is no such file', EISDIR: 'it is a directory' }
    const reason = reasons[String((error as NodeJS.ErrnoException).code)] ?? messageOf(error)
    throw new NitroError('InvalidArgument', `cannot read ${file}: ${reason}`, { cause: error })
  }
  const bytes = Buffer.concat(chunks)
  if (latin1(bytes.subarray(0, 4)) !== '\0asm') {
    const line = compilers[extname(file)]
    const hint = line === undefined ? 'give the .wasm file that a compiler has made' : `compile it first: ${line}`
    throw withHint(new NitroError('InvalidModule', `${file} is no module of WebAssembly`), hint)
  }
  if (bytes.length <= fileBytesMax) return bytes
  const hint = 'build it for size and without data for debuggers; code and data may have 1M'
  throw withHint(new NitroError('InvalidModule', `${file} has more than 64M`), hint)
}

/** Returns the file's name without `.wasm`. Throws `InvalidArgument` if that is not a valid program name. */
export function nameOfFile(file: string): string {
  try {
    return deployedName(basename(file).replace(/\.wasm$/i, ''))
  } catch (error) {
    throw withHint(error as Error, 'the name is that of the file; give another one with --name')
  }
}
