/**
 * Recognizes a module whose stack can grow into its data. LLVM's linker makes the stack pointer the first global, and the
 * stack grows towards address 0:
 *
 *   by default       | 1 KiB | data | <- stack | heap      an overflow overwrites the data
 *   --stack-first    | <- stack | data | heap              an overflow leaves the memory, and traps
 *
 * A module does not declare its layout, so this is a guess, which may only lead to a warning.
 */
import { wasmPageBytes } from './limits.ts'
import { i32 } from './opcodes.ts'
import { Reader } from './reader.ts'
import type { Sections } from './sections.ts'

const alignment = 16
/** Where the default layout has the top of the stack if there is no data at all. */
const defaultTop = 1024 + 65_536
/** A stack size that somebody has chosen is usually a multiple of this. */
const roundBytes = 4096

export function canStackReachData({ globals: [pointer], memory, data }: Sections): boolean {
  if (memory === undefined || pointer?.type !== i32 || !pointer.isMutable) return false
  // The value follows the type, the mutability and the opcode.
  const top = new Reader(pointer.bytes, 3).signed(32)
  if (top % alignment !== 0 || top > memory.least * wasmPageBytes) return false
  // Variables that begin as zero have no segment, and show only in how far they have moved the stack.
  if (data.to === 0) return top > defaultTop && top % roundBytes !== 0
  // AssemblyScript checks its stack by itself. Its data begins with an object's header, which is not aligned.
  return data.to < top && data.from % alignment === 0
}
