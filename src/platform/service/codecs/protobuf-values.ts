/**
 * Converts a handler's value to the JSON form of a Protocol Buffers message. The conversion walks the message type, so
 * that unknown fields are ignored whatever they contain. It also refuses unknown enum names, which the library drops
 * silently.
 */
import type { Enum, Field, Type } from 'protobufjs'
import { lossOf } from '../../../messages/codec.ts'
import { hasParts, jsonScalar, mapParts, plainLevel } from './plain-data.ts'

const format = 'Protocol Buffers'
const floatingPoint = /^(?:float|double|\.google\.protobuf\.(?:Float|Double)Value)$/
const holdsAnyJson = /^\.google\.protobuf\.(?:Struct|Value|ListValue)$/

/** `type` is null for scalars and for free-form JSON. The library checks the types of scalars later. Throws `NotCanonical`. */
export function protoJsonOf(value: unknown, type: Type | Enum | null, depth: number): unknown {
  const level = plainLevel(value, format, depth)
  if (!hasParts(level)) {
    const scalar = jsonScalar(level)
    if (typeof scalar === 'string' && type !== null && 'valuesById' in type) checkEnumName(scalar, type)
    return scalar
  }
  const fields = type !== null && 'fieldsArray' in type ? fieldsIn(level, type) : undefined
  return mapParts(level, (part, key) => {
    if (fields === undefined || typeof key === 'number' || key === '@type') return protoJsonOf(part, null, depth + 1)
    const field = fields.get(key)
    return field === undefined ? undefined : fieldJsonOf(part, field, depth + 1)
  })
}

function fieldJsonOf(value: unknown, { map, repeated, type, resolvedType }: Field, depth: number): unknown {
  // ProtoJSON has NaN and the infinities as strings.
  const itemOf = (item: unknown): unknown =>
    typeof item === 'number' && !Number.isFinite(item) && floatingPoint.test(resolvedType?.fullName ?? type)
      ? String(item)
      : protoJsonOf(item, resolvedType, depth)
  if (!map && !repeated) return itemOf(value)
  const level = plainLevel(value, format, depth)
  return hasParts(level) ? mapParts(level, itemOf) : jsonScalar(level)
}

function checkEnumName(name: string, type: Enum): void {
  if (Object.hasOwn(type.values, name)) return
  const options = Object.values(type.valuesOptions ?? {})
  if (options.some((option) => option?.['(pb.enumvalue.json).string'] === name)) return
  const known = Object.keys(type.values).join(', ')
  throw lossOf('enum', `a name that is not in the enum ${type.name} (${known})`, format)
}

/** The fields that a message may have; undefined if it may have any. An `Any` has those of the type that it names. */
function fieldsIn(message: object, type: Type): ReadonlyMap<string, Field> | undefined {
  if (holdsAnyJson.test(type.fullName)) return undefined
  if (type.fullName !== '.google.protobuf.Any') return fieldsByName(type)
  if (Object.keys(message).length === 0) return undefined
  const url = (message as Record<string, unknown>)['@type']
  if (typeof url !== 'string') throw lossOf('any', 'an Any without the field @type', format)
  const packed = type.root.lookupType(url.slice(url.lastIndexOf('/') + 1))
  return packed.fullName.startsWith('.google.protobuf.') ? undefined : fieldsByName(packed)
}

const fieldsOfTypes = new WeakMap<Type, ReadonlyMap<string, Field>>()

function fieldsByName(type: Type): ReadonlyMap<string, Field> {
  let fields = fieldsOfTypes.get(type)
  if (fields === undefined) {
    fields = new Map(type.fieldsArray.flatMap((field) => namesOf(field).map((name) => [name, field] as const)))
    fieldsOfTypes.set(type, fields)
  }
  return fields
}

/** JSON may name a field in camelCase or as the file does. An extension has its full name in brackets. */
function namesOf({ name, jsonName, protoName, declaringField: extension }: Field): readonly string[] {
  if (extension === null) return [name, jsonName ?? name, protoName ?? name]
  const scope = extension.fullName.slice(1, -extension.name.length)
  return [`[${scope}${extension.protoName ?? extension.name}]`]
}
