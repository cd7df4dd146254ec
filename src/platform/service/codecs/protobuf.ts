/**
 * The Protocol Buffers codec, for services that have a `.proto` file. Handlers see values in the standard JSON mapping,
 * so protobuf and JSON callers look the same to them: camelCase names, 64-bit integers as strings, enums by name, bytes
 * in base64, and RFC 3339 timestamps. See https://protobuf.dev/programming-guides/json/.
 */
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Type } from 'protobufjs'
import { messageOf, NitroError, OptionRules } from '../../../../base/index.ts'
import { readTextSync } from '../host.ts'
import type { Codec, MessagePlace } from './codec.ts'
import { json } from './json.ts'
import { fillDefaults } from './protobuf-defaults.ts'
import { describeFiles } from './protobuf-descriptors.ts'
import type { FileDescriptor } from './protobuf-descriptors.ts'
import { loadProtoFiles } from './protobuf-files.ts'
import { loadModule } from './protobuf-library.ts'
import { protoJsonOf } from './protobuf-values.ts'

/** Options of {@link protobuf}. */
export interface ProtobufOptions {
  /** The folders in which imported files are searched, like `protoc -I`. Default: the working directory. */
  readonly importPaths?: readonly (string | URL)[] | undefined
}

const optionRules = new OptionRules<ProtobufOptions>(
  { importPaths: 'any' },
  { unsupported: [{ names: ['includeDirs'], advice: 'did you mean importPaths?' }] },
)

/** One `rpc` of a `.proto` file. */
export interface Rpc {
  /** `package.Service.Method`. */
  readonly name: string
  readonly input: Type
  readonly output: Type
  readonly manyOutputs: boolean
  /** Describes its file, and then the imported ones. All rpcs of a file return the same list. */
  readonly files: () => readonly FileDescriptor[]
}

export interface ProtobufCodec extends Codec {
  /** By the canonical names of their services and methods. */
  readonly rpcs: ReadonlyMap<string, Rpc>
  /** The same messages in ProtoJSON. */
  readonly protoJson: Codec
}

/**
 * Creates a codec from the text of a `.proto` file. For example, `service Greeter { rpc Hello (Request) returns
 * (Answer); }` defines the messages of `greeter.hello`. Imports are read at once. Those from `google/protobuf/` are
 * built in, and those that only define options may be missing. Throws `InvalidArgument`.
 */
export function protobuf(source: string, options: ProtobufOptions = {}): Codec {
  optionRules.check(options, 'protobuf()')
  return protobufCodec(source, [options.importPaths ?? '.'].flat().map(folderOf))
}

function folderOf(path: string | URL): string {
  try {
    return typeof path === 'string' ? resolve(path) : fileURLToPath(path)
  } catch (cause) {
    throw new NitroError('InvalidArgument', 'importPaths must be a list of folders, as paths or file URLs', { cause })
  }
}

export function protobufCodec(source: string, folders: readonly string[]): ProtobufCodec {
  const { Service } = loadModule('protobufjs')
  const parsed = loadProtoFiles(source, { folders, read: readTextSync })
  const services = parsed[0]?.members.filter((one) => one instanceof Service) ?? []
  let described: readonly FileDescriptor[] | undefined
  // The text has no file name. This one differs from those of imports, and of other services' files.
  const files: Rpc['files'] = () =>
    (described ??= describeFiles(parsed, `${services[0]?.fullName.slice(1)}.service.proto`))
  const rpcs = new Map<string, Rpc>()
  for (const service of services) {
    for (const method of service.methodsArray) {
      const key = `${canonicalName(service.name)}.${canonicalName(method.name)}`
      if (rpcs.has(key)) throw new NitroError('InvalidArgument', `the .proto file has two calls that are named ${key}`)
      const types = { input: method.resolvedRequestType as Type, output: method.resolvedResponseType as Type }
      rpcs.set(key, { ...types, name: method.fullName.slice(1), manyOutputs: method.responseStream === true, files })
    }
  }
  if (rpcs.size === 0) throw new NitroError('InvalidArgument', 'the .proto file has no service with an rpc')
  return codecOf(rpcs)
}

export function isProtobuf(codec: Codec): codec is ProtobufCodec {
  return codec.name === 'protobuf' && 'protoJson' in codec
}

/** Combines the codecs of several files into one. If two have the same rpc, the later one wins. */
export function combinedProtobuf(codecs: readonly Codec[]): ProtobufCodec | undefined {
  const all = codecs.filter(isProtobuf)
  return all.length < 2 ? all[0] : codecOf(new Map(all.flatMap(({ rpcs }) => [...rpcs])))
}

/** Finds the rpc of an endpoint. Names are canonical. */
export function rpcAt(rpcs: ProtobufCodec['rpcs'], service: string, endpoint: string): Rpc | undefined {
  return rpcs.get(endpoint.includes('.') ? endpoint : `${canonicalName(service)}.${endpoint}`)
}

function codecOf(rpcs: ProtobufCodec['rpcs']): ProtobufCodec {
  const form = loadModule('protobufjs/ext/protojson.js')
  // Fields that the .proto file does not define are dropped.
  const write = (type: Type, value: unknown): Uint8Array => {
    const message = protoJsonOf(value ?? {}, type, 0)
    return type.encode(form.fromJson(type, message, { ignoreUnknownFields: true })).finish()
  }
  const read = (type: Type, bytes: Uint8Array): unknown => fillDefaults(type, form.toJson(type, type.decode(bytes)))
  const convert = <T>(place: MessagePlace, code: 'NotCanonical' | 'InvalidArgument', run: (type: Type) => T): T => {
    const { service, endpoint, side } = place
    const type = rpcAt(rpcs, service, endpoint)?.[side]
    if (type === undefined)
      throw new NitroError('InvalidArgument', `the .proto file has no rpc for ${service}.${endpoint}`)
    try {
      return run(type)
    } catch (cause) {
      const what = code === 'NotCanonical' ? 'this' : 'the message'
      throw new NitroError(code, `${what} is no ${type.name}: ${messageOf(cause)}`, { cause })
    }
  }
  return {
    name: 'protobuf',
    types: ['application/proto', 'application/protobuf', 'application/x-protobuf'],
    encode: (value, place) => convert(place, 'NotCanonical', (type) => write(type, value)),
    decode: (bytes, place) => convert(place, 'InvalidArgument', (type) => read(type, bytes)),
    rpcs,
    // JSON passes through the binary form, so that both give the same values.
    protoJson: {
      ...json,
      encode: (value, place) =>
        convert(place, 'NotCanonical', (type) => json.encode(read(type, write(type, value)), place)),
      decode: (bytes, place) =>
        convert(place, 'InvalidArgument', (type) => read(type, write(type, json.decode(bytes, place)))),
    },
  }
}

function canonicalName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}
