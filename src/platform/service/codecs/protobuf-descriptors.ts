/**
 * Describes parsed `.proto` files as `google.protobuf.FileDescriptorProto`, for gRPC reflection. Go's and Java's clients
 * reject the descriptors that protobufjs makes itself: they lack imports, and misname the entries of maps.
 */
import type { Enum, Field, MapField, OneOf, ReflectionObject, Service, Type } from 'protobufjs'
import type { ProtoFile } from './protobuf-files.ts'
import { loadModule } from './protobuf-library.ts'

/** Descriptors are plain JSON. These types name only the fields that reflection reads. */
export interface Descriptor {
  readonly name: string
  readonly [other: string]: unknown
}

export interface FieldDescriptor extends Descriptor {
  readonly number: number
  readonly extendee?: string | undefined
}

export interface MessageDescriptor extends Descriptor {
  readonly nestedType?: readonly MessageDescriptor[]
  readonly enumType?: readonly Descriptor[]
  readonly extension?: readonly FieldDescriptor[]
}

export interface ServiceDescriptor extends Descriptor {
  readonly method: readonly Descriptor[]
}

export interface FileDescriptor extends Descriptor {
  readonly package: string | undefined
  readonly dependency: readonly string[]
  readonly messageType: readonly MessageDescriptor[]
  readonly enumType: readonly Descriptor[]
  readonly extension: readonly FieldDescriptor[]
  readonly service: readonly ServiceDescriptor[]
}

/** Files without members are left out. `mainName` names the file that was given as a text. */
export function describeFiles(files: readonly ProtoFile[], mainName: string): readonly FileDescriptor[] {
  const homes = new Map(files.flatMap(({ name, members }) => members.map((one) => [one, name || mainName] as const)))
  return files.flatMap(({ name, members }) =>
    members[0] === undefined ? [] : new FileDescriber(homes, members[0]).file(name || mainName, members),
  )
}

let fileType: Type | undefined

export function encodeFileDescriptor(file: FileDescriptor): Uint8Array {
  fileType ??= loadModule('protobufjs')
    .Root.fromJSON(loadModule('protobufjs/google/protobuf/descriptor.json'))
    .lookupType('google.protobuf.FileDescriptorProto')
  return fileType.encode(fileType.fromObject(file)).finish()
}

class FileDescriber {
  private readonly library = loadModule('protobufjs')
  /** The name of the file of each top-level member. */
  private readonly homes: ReadonlyMap<ReflectionObject, string>
  private readonly package: string | undefined
  private readonly syntax: 'proto2' | 'proto3' | 'editions'
  /** The files whose types are used. Unlike the written imports, they all exist, and none is reached by `import public`. */
  private readonly used = new Set<string>()

  constructor(homes: ReadonlyMap<ReflectionObject, string>, member: ReflectionObject) {
    const edition: unknown = Reflect.get(member, '_edition')
    this.homes = homes
    this.package = member.parent?.fullName.slice(1) || undefined
    this.syntax = edition === 'proto2' || edition === 'proto3' ? edition : 'editions'
  }

  file(name: string, members: readonly ReflectionObject[]): FileDescriptor {
    const { syntax } = this
    const { nestedType: messageType, ...others } = this.scope(members)
    const service = members.filter((one) => one instanceof this.library.Service).map((one) => this.service(one))
    const dependency = [...this.used].filter((one) => one !== name)
    // Fields and enums state their features, so the oldest edition describes later ones too.
    const edition = syntax === 'editions' ? 'EDITION_2023' : undefined
    return { name, package: this.package, syntax, edition, dependency, messageType, service, ...others }
  }

  private scope(
    members: readonly ReflectionObject[],
  ): Required<Pick<MessageDescriptor, 'nestedType' | 'enumType' | 'extension'>> {
    const { library } = this
    return {
      nestedType: members.filter((one) => one instanceof library.Type).map((one) => this.message(one)),
      enumType: members.filter((one) => one instanceof library.Enum).map((one) => this.enum(one)),
      extension: members.filter((one) => one instanceof library.Field).map((one) => this.field(one, [])),
    }
  }

  private service({ name, methodsArray }: Service): ServiceDescriptor {
    const method = methodsArray.map((one) => ({
      name: one.name,
      inputType: this.reference(one.resolvedRequestType),
      outputType: this.reference(one.resolvedResponseType),
      clientStreaming: one.requestStream,
      serverStreaming: one.responseStream,
      options: { idempotencyLevel: optionOf(one, 'idempotency_level'), deprecated: optionOf(one, 'deprecated') },
    }))
    return { name, method }
  }

  private message(type: Type): MessageDescriptor {
    const fields = type.fieldsArray.filter(({ declaringField }) => declaringField === null)
    // The oneofs that stand for `optional` must follow the written ones.
    const rank = ({ fieldsArray }: OneOf): number => Number(fieldsArray.some((one) => optionOf(one, 'proto3_optional')))
    const oneofs = type.oneofsArray.toSorted((one, other) => rank(one) - rank(other))
    const { nestedType, ...others } = this.scope(type.nestedArray)
    return {
      ...others,
      name: type.name,
      field: fields.map((one) => this.field(one, oneofs)),
      nestedType: [...nestedType, ...fields.filter(({ map }) => map).map((one) => this.mapEntry(one))],
      oneofDecl: oneofs.map(({ name }) => ({
        name: name.replaceAll(/(?<=[a-z\d])[A-Z]/g, (one) => `_${one.toLowerCase()}`),
      })),
      extensionRange: (type.extensions ?? []).map(([start, last = 0]) => ({ start, end: last + 1 })),
    }
  }

  private mapEntry(field: Field): MessageDescriptor {
    const part = (name: string, number: number): object => ({ name, jsonName: name, number, label: 'LABEL_OPTIONAL' })
    const key = { ...part('key', 1), type: `TYPE_${(field as Field & MapField).keyType.toUpperCase()}` }
    return {
      name: entryName(field),
      field: [key, { ...part('value', 2), ...this.typeOf(field) }],
      options: { mapEntry: true },
    }
  }

  private field(field: Field, oneofs: readonly OneOf[]): FieldDescriptor {
    const { syntax } = this
    const { map, partOf } = field
    const single = field.required && syntax === 'proto2' ? 'LABEL_REQUIRED' : 'LABEL_OPTIONAL'
    const isInOneof = partOf !== null && oneofs.includes(partOf)
    const encoding = syntax === 'editions' ? { features: featuresOf(field) } : { packed: optionOf(field, 'packed') }
    return {
      name: field.protoName ?? field.name,
      jsonName: field.jsonName,
      number: field.id,
      label: map || field.repeated ? 'LABEL_REPEATED' : single,
      ...(map
        ? { type: 'TYPE_MESSAGE', typeName: `${field.parent?.fullName}.${entryName(field)}` }
        : this.typeOf(field)),
      ...(field.delimited && syntax === 'proto2' ? { type: 'TYPE_GROUP', name: field.name.toLowerCase() } : {}),
      ...(isInOneof ? { oneofIndex: oneofs.indexOf(partOf), proto3Optional: optionOf(field, 'proto3_optional') } : {}),
      extendee: this.reference(field.extensionField?.parent ?? null),
      defaultValue: defaultOf(field),
      options: { ...encoding, deprecated: optionOf(field, 'deprecated') },
    }
  }

  private typeOf({ type, resolvedType }: Field): object {
    if (resolvedType === null) return { type: `TYPE_${type.toUpperCase()}` }
    return { type: 'valuesById' in resolvedType ? 'TYPE_ENUM' : 'TYPE_MESSAGE', typeName: this.reference(resolvedType) }
  }

  private enum(type: Enum): Descriptor {
    const value = Object.entries(type.values).map(([name, number]) => ({ name, number }))
    const { enum_type: enumType } = Reflect.get(type, '_features') as Readonly<Record<string, unknown>>
    const features = this.syntax === 'editions' ? { enumType } : undefined
    return { name: type.name, value, options: { allowAlias: optionOf(type, 'allow_alias'), features } }
  }

  /** Returns a type's full name, and notes its file as a dependency. */
  private reference(type: ReflectionObject | null): string | undefined {
    for (let outer = type; outer !== null; outer = outer.parent) {
      const home = this.homes.get(outer)
      if (home !== undefined) this.used.add(home)
    }
    return type?.fullName
  }
}

function optionOf(owner: ReflectionObject, name: string): unknown {
  return owner.getOption(name)
}

/** `unit_prices` has entries of the type `UnitPricesEntry`. */
function entryName({ name, protoName }: Field): string {
  return `${(protoName ?? name).replaceAll(/(?:^_*|_+)(.?)/g, (_all, first: string) => first.toUpperCase())}Entry`
}

function defaultOf(field: Field): string | undefined {
  const value = optionOf(field, 'default') as string | number | boolean | undefined
  if (value === undefined) return undefined
  // The parser has rounded such a default, and clients reject a whole file for one that is out of range.
  if (field.long && typeof value === 'number' && !Number.isSafeInteger(value)) return undefined
  if (typeof value === 'number') return String(value).replace('Infinity', 'inf').toLowerCase()
  if (!field.bytes) return String(value)
  return Array.from(Buffer.from(String(value)), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')
}

/** The features in which a field differs from the defaults of edition 2023. */
function featuresOf({ map, repeated, packed, required, delimited, hasPresence, resolvedType }: Field): object {
  if (map) return {}
  const isImplicit = !repeated && !hasPresence && (resolvedType === null || 'valuesById' in resolvedType)
  return {
    fieldPresence: required ? 'LEGACY_REQUIRED' : isImplicit ? 'IMPLICIT' : undefined,
    repeatedFieldEncoding: repeated && !packed ? 'EXPANDED' : undefined,
    messageEncoding: delimited ? 'DELIMITED' : undefined,
  }
}
