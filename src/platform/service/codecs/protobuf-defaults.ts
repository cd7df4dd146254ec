/** Completes decoded Protocol Buffers messages with the default values of their fields. */
import type { Field, Type } from 'protobufjs'

interface FieldPlan {
  readonly name: string
  /** Returns the default for a field that was not sent. Undefined if the field may stay absent. */
  readonly absent: (() => unknown) | undefined
  /** The type of the messages in it. */
  readonly inner: Type | undefined
  readonly holds: 'one' | 'list' | 'map'
}

const plans = new WeakMap<Type, readonly FieldPlan[]>()

/**
 * Fills in default values, which protobuf omits on the wire, so that a handler gets 0 and not undefined for a number.
 */
export function fillDefaults(type: Type, value: unknown): unknown {
  // Well-known types have their own JSON form, which is always complete.
  if (type.fullName.startsWith('.google.protobuf.') || typeof value !== 'object' || value === null) return value
  let plan = plans.get(type)
  if (plan === undefined) {
    plan = type.fieldsArray.map(planOf)
    plans.set(type, plan)
  }
  const message = value as Record<string, unknown>
  for (const { name, absent, inner, holds } of plan) {
    const one = message[name]
    if (one === undefined) {
      if (absent !== undefined) message[name] = absent()
    } else if (inner !== undefined) {
      if (holds === 'one') fillDefaults(inner, one)
      else for (const item of Object.values(one as object)) fillDefaults(inner, item)
    }
  }
  return message
}

function planOf(field: Field): FieldPlan {
  const { resolvedType, jsonName, name, type } = field.resolve()
  const inner = resolvedType !== null && 'fieldsArray' in resolvedType ? resolvedType : undefined
  const holds = field.map ? 'map' : field.repeated ? 'list' : 'one'
  const absentOf = (): (() => unknown) | undefined => {
    if (holds === 'map') return () => ({})
    if (holds === 'list') return () => []
    if (inner !== undefined || field.hasPresence) return undefined
    if (resolvedType !== null && 'valuesById' in resolvedType) {
      const first = resolvedType.valuesById[0]
      return () => first ?? 0
    }
    if (type === 'bool') return () => false
    if (type === 'string' || type === 'bytes') return () => ''
    return type.endsWith('64') ? () => '0' : () => 0
  }
  return { name: jsonName ?? name, absent: absentOf(), inner, holds }
}
