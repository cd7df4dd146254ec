/** Reads the parts of a `ProgramError` from the error of a result. */
import type { NitroError } from '../../base/index.ts'

export function programErrorDetails(error: NitroError) {
  const { program, method, code, details } = error.details
  return { program: String(program), method: String(method), code: String(code), details: details ?? null }
}
