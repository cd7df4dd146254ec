/**
 * Loads a service from a `.proto` file at run time, so that benchmarks and tests can use gRPC and Connect without
 * generated code.
 */
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf'
import type { DescService } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import { loadPackageDefinition } from '@grpc/grpc-js'
import type { ServiceClientConstructor } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'
import type { MessageTypeDefinition } from '@grpc/proto-loader'

/** One service in both forms. */
export interface ProtoService<Desc extends DescService> {
  readonly forConnect: Desc
  readonly forGrpc: ServiceClientConstructor
}

/** Reads the service `package.Name` from a file that imports no other. */
export function protoService<Desc extends DescService>(path: string, name: string): ProtoService<Desc> {
  const definition = loadSync(path, { keepCase: true, longs: Number, defaults: true })
  const message = Object.values(definition).find((one) => 'fileDescriptorProtos' in one)
  const [file] = (message as MessageTypeDefinition<object, object> | undefined)?.fileDescriptorProtos ?? []
  if (file === undefined) throw new Error(`${path} has no messages`)
  const content = fromBinary(FileDescriptorProtoSchema, file)
  // protobufjs leaves out the names that fields have in JSON.
  for (const { field } of content.messageType) for (const one of field) one.jsonName ||= camelCase(one.name)
  const forConnect = createFileRegistry(content, () => undefined).getService(name)
  if (forConnect === undefined) throw new Error(`${path} has no service ${name}`)
  const forGrpc = name
    .split('.')
    .reduce<unknown>((place, part) => (place as Record<string, unknown>)[part], loadPackageDefinition(definition))
  return { forConnect: forConnect as Desc, forGrpc: forGrpc as ServiceClientConstructor }
}

const camelCase = (name: string): string => name.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase())
