/** Implements the calls of `admin` about settings, usage and fuel on top of an `Engine`. */
import { NitroError, emptyBytes, encodeValue, isBytes, isNitroError } from '../../base/index.ts'
import { checkedChanges, decodeFuelReport, decodeSettings, decodeUsage } from '../../execution/codec.ts'
import { readRules, requestRules } from '../api/codec.ts'
import type { Engine, SettingsAdmin } from '../api/index.ts'

const program = 'nitro cluster'

export function createSettingsAdmin(engine: Engine): SettingsAdmin {
  return {
    async settings(options) {
      readRules.check(options, 'settings')
      return decodeSettings(await engine.query(program, 'settings', emptyBytes, options).catch(explain))
    },
    async configure(changes, options) {
      requestRules.check(options, 'configure')
      const args = encodeValue(checkedChanges(changes))
      return decodeSettings(await engine.command(program, 'configure', args, options).catch(explain))
    },
    async fuel(options) {
      readRules.check(options, 'fuel')
      return decodeFuelReport(await engine.query(program, 'fuel', emptyBytes, options).catch(explain))
    },
    async setFuel(signed, options) {
      requestRules.check(options, 'setFuel')
      if (!isBytes(signed)) throw new NitroError('InvalidArgument', 'setFuel takes the bytes of a signed order')
      return decodeFuelReport(await engine.command(program, 'setFuel', new Uint8Array(signed), options))
    },
    async usage(options) {
      readRules.check(options, 'usage')
      return decodeUsage(await engine.query(program, 'usage', emptyBytes, options).catch(explain))
    },
  }
}

/** Rethrows an error, and says what it means if a member does not know the program. */
function explain(cause: unknown): never {
  if (!isNitroError(cause, 'UnsupportedFormat') && !isNitroError(cause, 'UnknownProgram')) throw cause
  const message = 'cluster settings need flag 10, which a member lacks: "nitrostate status" shows which one'
  throw new NitroError('UnknownProgram', message, { details: { program: 'cluster' }, cause })
}
