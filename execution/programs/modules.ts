/**
 * The handlers of the built-in modules program, which deploys, rolls back and removes WebAssembly programs. They do not
 * parse a module: the node that received it has validated it, and every member validates it again when compiling.
 */
import { NitroError, encodeValue } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { moduleFields } from '../format/module-args.ts'
import { deployedName, isMethodName, moduleLimits } from '../format/module-codec.ts'
import type { Deployment } from '../format/module-codec.ts'
import { okResult } from '../format/result.ts'
import type { Buckets } from '../fuel/buckets.ts'
import type { Makers } from '../fuel/makers.ts'
import { prices } from '../fuel/prices.ts'
import type { Modules } from '../modules/modules.ts'
import { countRareTypes } from '../modules/rare-types.ts'
import type { TxnContext } from './txn.ts'

interface ModuleContext extends TxnContext {
  readonly buckets: Buckets
  readonly makers: Makers
  readonly modules: Modules
}

export function deploy(context: ModuleContext, args: ByteReader): Uint8Array {
  const { buckets, leases, makers, meter, modules, space, state } = context
  const fields = moduleFields(args.rest())
  const name = deployedName(fields.text('name'))
  if (modules.isInCode(name)) throw inCode(name)
  const module = fields.bytes('module')
  const methods = fields.texts('methods')
  // A Byzantine member could otherwise make all others stop applying while they compile.
  const isDistrusted = makers.areRequired && makers.members.length > 1
  const inMs = Math.max(fields.count('delayMs'), isDistrusted ? moduleLimits.delayMsLeast : 0)
  const isFit = module.length <= moduleLimits.bytes && methods.length <= moduleLimits.methods
  // Without a delay, a call in the same entry would find the module unprepared.
  if (!isFit || !methods.every(isMethodName) || inMs < 1 || inMs > moduleLimits.delayMs) {
    throw new NitroError('InvalidModule', '', { details: { program: name } })
  }
  space.growth()?.record(module.length, 1).check()
  const remarks = state.hasProgramsFlag() && fields.has('warnings') ? { warnings: fields.texts('warnings') } : {}
  if (isDistrusted) buckets.chargeRareTypes(countRareTypes(module))
  const version = modules.versions.deploy(name, module, methods, leases.logTime, inMs, modules.initializeFuel)
  // Every member compiles the module, and runs its start function and `_initialize`.
  meter.charge(prices.moduleByte * module.length + moduleLimits.fuel + (version.initializeFuel ?? 0))
  return okResult(encodeValue({ ...toDeployment(version), inMs, ...remarks }))
}

export function rollback({ leases, modules }: ModuleContext, args: ByteReader): Uint8Array {
  const name = deployedName(moduleFields(args.rest()).text('name'))
  if (modules.isInCode(name)) throw inCode(name)
  return okResult(encodeValue(toDeployment(modules.versions.rollback(name, leases.logTime))))
}

export function remove({ modules }: ModuleContext, args: ByteReader): Uint8Array {
  modules.versions.remove(deployedName(moduleFields(args.rest()).text('name')))
  return okResult(encodeValue({}))
}

/** The error for a name that belongs to a program defined in JavaScript. */
export function inCode(program: string): NitroError {
  return new NitroError('InvalidArgument', '', { details: { program, isInCode: true } })
}

/** The machine does not parse modules. A member answers this query itself and never passes it on. */
export function refuseCheck(): never {
  throw new NitroError('UnknownMethod', '', { details: { program: 'nitro modules', method: 'check' } })
}

/** Answers whether a version is deployed but not yet active. Like calls, it uses the time of the last entry. */
export function awaits({ leases: { logTime }, modules }: ModuleContext, args: Uint8Array): Uint8Array {
  const fields = moduleFields(args)
  const last = modules.versions.byName.get(fields.text('name'))?.at(-1)
  return okResult(encodeValue({ isAwaited: last?.version === fields.count('version') && last.fromMs > logTime }))
}

/** Answers with the active programs, in the order of their names. */
export function list({ leases: { logTime }, modules: { versions } }: ModuleContext): Uint8Array {
  const inForce = [...versions.byName.keys()].sort().flatMap((name) => versions.inForce(name, logTime) ?? [])
  return okResult(encodeValue({ programs: inForce.map(toDeployment) }))
}

function toDeployment({ name, version, origin, bytes, methods }: Deployment): Deployment {
  return { name, version, origin, bytes, methods }
}
