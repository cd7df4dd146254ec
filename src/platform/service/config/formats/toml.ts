/** Reads configuration files in TOML. */
import { TomlError, parse } from 'smol-toml'
import { NitroError } from '../../../../../base/index.ts'
import { asInJson } from './values.ts'

/** Throws `InvalidArgument`. */
export function readToml(text: string): unknown {
  try {
    return asInJson(parse(text, { integersAsBigInt: true }))
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    // The further lines of the message quote the file.
    const [why] = error.message.replace('Invalid TOML document: ', '').split('\n', 1)
    throw new NitroError('InvalidArgument', `invalid TOML at line ${error.line}, column ${error.column}: ${why}`)
  }
}
