/** Implements the calls of `admin` about settings, usage and fuel on top of an `Engine`. */
import { NitroError, emptyBytes, encodeValue, isBytes } from '../../base/index.ts'
import { checkedChanges, decodeFuelReport, decodeSettings, decodeUsage } from '../../execution/codec.ts'
import { readRules, requestRules } from '../api/codec.ts'
import type { Engine, SettingsAdmin } from '../api/index.ts'

const program = 'nitro cluster'

export function createSettingsAdmin(engine: Engine): SettingsAdmin {
  return {
    async settings(options) {
      readRules.check(options, 'settings')
      return decodeSettings(await engine.query(program, 'settings', emptyBytes, options))
    },
    async configure(changes, options) {
      requestRules.check(options, 'configure')
      const args = encodeValue(checkedChanges(changes))
      return decodeSettings(await engine.command(program, 'configure', args, options))
    },
    async fuel(options) {
      readRules.check(options, 'fuel')
      return decodeFuelReport(await engine.query(program, 'fuel', emptyBytes, options))
    },
    async setFuel(signed, options) {
      requestRules.check(options, 'setFuel')
      if (!isBytes(signed)) throw new NitroError('InvalidArgument', 'setFuel takes the bytes of a signed order')
      return decodeFuelReport(await engine.command(program, 'setFuel', new Uint8Array(signed), options))
    },
    async usage(options) {
      readRules.check(options, 'usage')
      return decodeUsage(await engine.query(program, 'usage', emptyBytes, options))
    },
  }
}
