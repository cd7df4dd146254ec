/** Answers the requests of gRPC's server reflection from the `.proto` files that one caller may see. */
import { rpcCodes } from '../../../../../net/grpc/index.ts'
import { encodeFileDescriptor } from '../../codecs/protobuf-descriptors.ts'
import type {
  Descriptor,
  FieldDescriptor,
  FileDescriptor,
  MessageDescriptor,
  ServiceDescriptor,
} from '../../codecs/protobuf-descriptors.ts'
import type { ProtoDescription } from '../../definition/describe.ts'

export interface ReflectionRequest {
  readonly host: string
  readonly listServices?: string
  readonly fileByFilename?: string
  readonly fileContainingSymbol?: string
  readonly fileContainingExtension?: { readonly containingType: string; readonly extensionNumber: number }
  readonly allExtensionNumbersOfType?: string
}

export class Reflection {
  private readonly protos: readonly ProtoDescription[]
  /** The full names of the methods that the caller may call. */
  private readonly methods: ReadonlySet<string>

  constructor(protos: readonly ProtoDescription[]) {
    this.protos = protos
    this.methods = new Set(protos.flatMap(({ methods }) => methods.map(({ name }) => name)))
  }

  /** Returns a `ServerReflectionResponse`. */
  answer(request: ReflectionRequest): object {
    return { validHost: request.host, originalRequest: request, ...this.result(request) }
  }

  private result(request: ReflectionRequest): object {
    const { fileByFilename: path, fileContainingSymbol: symbol, fileContainingExtension: extension } = request
    if (path !== undefined) return this.fileWhere(({ name }) => name === path)
    if (symbol !== undefined) return this.fileWith(symbol.replace(/^\./, ''))
    if (extension !== undefined) {
      return this.fileWhere((file) => extensionsOf(file, extension.containingType).includes(extension.extensionNumber))
    }
    if (request.allExtensionNumbersOfType !== undefined) return this.extensions(request.allExtensionNumbersOfType)
    if (request.listServices === undefined) return failure('invalidArgument', 'the request asks for nothing')
    const services = new Set([...this.methods].map(parentOf))
    return { listServicesResponse: { service: [...services].sort().map((name) => ({ name })) } }
  }

  /** Apps may have different versions of a file, so a service is described by the app that serves it. */
  private fileWith(symbol: string): object {
    const serving = this.protos.find(({ methods }) =>
      methods.some(({ name }) => name === symbol || parentOf(name) === symbol),
    )
    return this.fileWhere((file) =>
      serving === undefined ? indexOf(file).symbols.has(symbol) : file === serving.files[0],
    )
  }

  /** Answers with the first matching file, followed by all that it depends on. */
  private fileWhere(matches: (file: FileDescriptor) => boolean): object {
    for (const { files } of this.protos) {
      const first = files.find(matches)
      if (first === undefined) continue
      const needed = new Set([first])
      for (const { dependency } of needed)
        for (const file of files) if (dependency.includes(file.name)) needed.add(file)
      const encoded = [...needed].map((file) => encodeFileDescriptor({ ...file, service: this.servicesOf(file) }))
      return { fileDescriptorResponse: { fileDescriptorProto: encoded } }
    }
    return notFound
  }

  private servicesOf(file: FileDescriptor): readonly ServiceDescriptor[] {
    return file.service.flatMap((service) => {
      const method = service.method.filter(({ name }) => this.methods.has(`${prefixOf(file)}${service.name}.${name}`))
      return method.length === 0 ? [] : { ...service, method }
    })
  }

  private extensions(type: string): object {
    const files = this.protos.flatMap((proto) => proto.files)
    if (!files.some((file) => indexOf(file).symbols.has(type))) return notFound
    const extensionNumber = [...new Set(files.flatMap((file) => extensionsOf(file, type)))]
    return { allExtensionNumbersResponse: { baseTypeName: type, extensionNumber } }
  }
}

const notFound = failure('notFound', 'it is in no .proto file of a service that you may call')

function failure(code: keyof typeof rpcCodes, errorMessage: string): object {
  return { errorResponse: { errorCode: rpcCodes[code], errorMessage } }
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('.'))
}

function prefixOf(file: FileDescriptor): string {
  return file.package === undefined ? '' : `${file.package}.`
}

function extensionsOf(file: FileDescriptor, type: string): readonly number[] {
  return indexOf(file).extensions.flatMap(({ extendee, number }) => (extendee === `.${type}` ? number : []))
}

interface FileIndex {
  /** The full names of messages, fields, enums and extensions. */
  readonly symbols: Set<string>
  readonly extensions: FieldDescriptor[]
}

const indexes = new WeakMap<FileDescriptor, FileIndex>()

function indexOf(file: FileDescriptor): FileIndex {
  const known = indexes.get(file)
  if (known !== undefined) return known
  const index: FileIndex = { symbols: new Set(), extensions: [] }
  const visit = (
    prefix: string,
    { nestedType = [], enumType = [], extension = [], field = [] }: MessageDescriptor,
  ): void => {
    for (const { name } of [...nestedType, ...enumType, ...extension, ...(field as Descriptor[])])
      index.symbols.add(prefix + name)
    index.extensions.push(...extension)
    for (const inner of nestedType) visit(`${prefix}${inner.name}.`, inner)
  }
  visit(prefixOf(file), { ...file, nestedType: file.messageType })
  indexes.set(file, index)
  return index
}
