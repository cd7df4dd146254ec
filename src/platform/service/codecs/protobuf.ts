/**
 * Protocol Buffers for services that have a `.proto` file. Handlers see values in the form of its JSON, so they get the same from callers
 * that send JSON: names in camelCase, 64-bit numbers as texts, enums by name, bytes in base64, times as RFC 3339.
 * See https://protobuf.dev/programming-guides/json/.
 */
import { createRequire } from 'node:module'
import type { Field, NamespaceBase, ReflectionObject, Root, Type } from 'protobufjs'
import { messageOf, NitroError } from '../../../../base/index.ts'
import type { Codec, MessagePlace } from './codec.ts'
import { protoJsonOf } from './protobuf-values.ts'

type Library = typeof import('protobufjs')
type JsonForm = typeof import('protobufjs/ext/protojson.js')

/** Loads at once, but only when there is a file to read: who calls no such service need not wait for it. */
const load = createRequire(import.meta.url)

interface Rpc {
  readonly input: Type
  readonly output: Type
}

/**
 * A codec made of the text of a `.proto` file, for calls of its services: `service Greeter { rpc Hello (Request) returns (Answer); }` has
 * the messages of `greeter.hello`. The file may import what Google defines (`google/protobuf/timestamp.proto` and others). Throws
 * `InvalidArgument`.
 */
export function protobuf(source: string): Codec {
  const library = load('protobufjs') as Library
  const form = load('protobufjs/ext/protojson.js') as JsonForm
  const calls = callsOf(rootOf(library, source), library)
  const typeOf = ({ service, endpoint, side }: MessagePlace): Type => {
    const call = calls.get(endpoint.includes('.') ? endpoint : `${plain(service)}.${endpoint}`)
    if (call !== undefined) return call[side]
    throw new NitroError('InvalidArgument', `the .proto file has no rpc for ${service}.${endpoint}`)
  }
  return {
    name: 'protobuf',
    types: ['application/proto', 'application/protobuf', 'application/x-protobuf'],
    encode(value, place) {
      const type = typeOf(place)
      try {
        // A handler may know more than the file: what has no field there is not sent.
        return type
          .encode(form.fromJson(type, protoJsonOf(value ?? {}, type, 0), { ignoreUnknownFields: true }))
          .finish()
      } catch (error) {
        throw new NitroError('NotCanonical', `this is no ${type.name}: ${messageOf(error)}`, { cause: error })
      }
    },
    decode(bytes, place) {
      const type = typeOf(place)
      try {
        return complete(type, form.toJson(type, type.decode(bytes)))
      } catch (error) {
        throw new NitroError('InvalidArgument', `the message is no ${type.name}: ${messageOf(error)}`, { cause: error })
      }
    },
  }
}

function rootOf(library: Library, source: string): Root {
  const refuse = (why: string, cause?: unknown): NitroError =>
    new NitroError('InvalidArgument', `the .proto file can't be used: ${why}`, { cause })
  const root = new library.Root()
  if (source.includes('\0')) throw refuse("it was not read in its encoding, which may be 'utf16le'")
  try {
    const { imports = [], weakImports = [] } = library.parse(source, root)
    const seen = new Set<string>()
    const add = (name: string): void => {
      if (seen.has(name)) return
      seen.add(name)
      const bundled = library.common.get(name)
      if (bundled === null) throw refuse(`it imports ${name}; put that text into the same file`)
      root.addJSON(bundled.nested ?? {})
      // Google's Any and Struct need no others, so nothing is imported by what is imported.
    }
    for (const name of [...imports, ...weakImports]) add(name)
    root.resolveAll()
    return root
  } catch (error) {
    throw error instanceof NitroError ? error : refuse(messageOf(error), error)
  }
}

/** All calls, by the canonical names of their services and methods. */
function callsOf(root: Root, { Service }: Library): ReadonlyMap<string, Rpc> {
  const calls = new Map<string, Rpc>()
  const visit = (one: ReflectionObject): void => {
    if (one instanceof Service) {
      for (const { name, resolvedRequestType, resolvedResponseType } of one.methodsArray) {
        const key = `${plain(one.name)}.${plain(name)}`
        if (calls.has(key))
          throw new NitroError('InvalidArgument', `the .proto file has two calls that are named ${key}`)
        calls.set(key, { input: resolvedRequestType as Type, output: resolvedResponseType as Type })
      }
    }
    for (const inner of (one as Partial<NamespaceBase>).nestedArray ?? []) visit(inner)
  }
  visit(root)
  if (calls.size === 0) throw new NitroError('InvalidArgument', 'the .proto file has no service with an rpc')
  return calls
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}

interface FieldPlan {
  readonly name: string
  /** What the value is if it was not sent; undefined if the field can be absent. */
  readonly absent: (() => unknown) | undefined
  /** The type of the messages in it. */
  readonly inner: Type | undefined
  readonly holds: 'one' | 'list' | 'map'
}

const plans = new WeakMap<Type, readonly FieldPlan[]>()

/** Adds the fields that have their default value, which are not sent: a handler that wants a number should get 0. */
function complete(type: Type, value: unknown): unknown {
  // Google's own types have a JSON of their own, which is always whole.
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
      if (holds === 'one') complete(inner, one)
      else for (const item of Object.values(one as object)) complete(inner, item)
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
