/** The built-in modules program. It takes a module unopened: the node that was asked has checked it, and each member will again. */
import { NitroError, encodeValue } from '../../base/index.ts'
import { moduleMethods } from '../format/command.ts'
import { moduleFields } from '../format/module-args.ts'
import { deployedName, isMethodName, moduleLimits } from '../format/module-codec.ts'
import type { Deployment } from '../format/module-codec.ts'
import { okResult } from '../format/result.ts'
import type { Modules } from '../modules/modules.ts'

/** Applies a modules method. */
export function runModules(modules: Modules, method: number, args: Uint8Array, logTime: number): Uint8Array {
  const { versions } = modules
  const fields = moduleFields(args)
  const name = deployedName(fields.text('name'))
  if (method === moduleMethods.remove) {
    versions.remove(name)
    return okResult(encodeValue({}))
  }
  if (modules.isInCode(name)) throw inCode(name)
  if (method === moduleMethods.rollback) return okResult(encodeValue(told(versions.rollback(name, logTime))))
  const module = fields.bytes('module')
  const methods = fields.texts('methods')
  const inMs = fields.count('delayMs')
  const isFit = module.length <= moduleLimits.bytes && methods.length <= moduleLimits.methods
  // Without a delay, a call in the same entry would find the module unprepared.
  if (!isFit || !methods.every(isMethodName) || inMs < 1 || inMs > moduleLimits.delayMs) {
    throw new NitroError('InvalidModule', '', { details: { program: name } })
  }
  return okResult(encodeValue({ ...told(versions.deploy(name, module, methods, logTime, inMs)), inMs }))
}

/** The refusal of a name that a program in code has. */
export function inCode(program: string): NitroError {
  return new NitroError('InvalidArgument', '', { details: { program, isInCode: true } })
}

/** Answers `awaits`, and `list` in the order of names; undefined for other methods. */
export function queryModules(
  { versions }: Modules,
  method: string,
  args: Uint8Array,
  logTime: number,
): Uint8Array | undefined {
  if (method === 'awaits') {
    const fields = moduleFields(args)
    const last = versions.byName.get(fields.text('name'))?.at(-1)
    return okResult(encodeValue({ isAwaited: last?.version === fields.count('version') && last.fromMs > logTime }))
  }
  if (method !== 'list') return undefined
  const inForce = [...versions.byName.keys()].sort().flatMap((name) => versions.inForce(name, logTime) ?? [])
  return okResult(encodeValue({ programs: inForce.map(told) }))
}

function told({ name, version, origin, bytes, methods }: Deployment): Deployment {
  return { name, version, origin, bytes, methods }
}
