/** Test fixture: Connect's clients for the stock service and for gRPC's standard services. */
import { fileURLToPath } from 'node:url'
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import { createClient } from '@connectrpc/connect'
import { createGrpcTransport } from '@connectrpc/connect-node'
import { encodeFileDescriptor } from '../../../src/platform/service/codecs/protobuf-descriptors.ts'
import { standardProtos } from '../../../src/platform/service/http/standard/schemas.ts'
import { stockCodec } from './stock.ts'

export const protos = fileURLToPath(new URL('protos', import.meta.url))

/** Links encoded files, of which the first imports the others. */
export function registryOf(encoded) {
  const files = encoded.map((bytes) => fromBinary(FileDescriptorProtoSchema, bytes))
  return createFileRegistry(files[0], (name) => files.find((file) => file.name === name))
}

export function registryOfCodec(codec) {
  return registryOf([...codec.rpcs.values()][0].files().map(encodeFileDescriptor))
}

export const registry = createFileRegistry(
  registryOfCodec(stockCodec(protos)),
  ...standardProtos().map(({ files }) => registryOf(files.map(encodeFileDescriptor))),
)

/** A value for every kind of field, in canonical ProtoJSON. */
export const fullItem = {
  itemId: 'tea',
  count: 2,
  note: '',
  bin: 0,
  unitPrices: { box: { cents: '9007199254740993' } },
  ratios: [0.5, 'NaN', '-Infinity'],
  weight: 0.1,
  seal: '+/8=',
  size: 'SIZE_LARGE',
  countedAt: '2026-01-02T03:04:05.678Z',
  extra: { tags: ['a', null, 1] },
  attachment: { '@type': 'type.googleapis.com/common.Money', cents: '5' },
}

export function clientsOf(address, options = {}) {
  const transport = createGrpcTransport({ baseUrl: `http://${address}`, ...options })
  const of = (name) => createClient(registry.getService(name), transport)
  /** Sends one request of reflection, and returns the content of its response. */
  const reflect = async (kind, value, { version = 'v1', headers = {} } = {}) => {
    const client = of(`grpc.reflection.${version}.ServerReflection`)
    const [response] = await all(
      client.serverReflectionInfo(streamOf([{ messageRequest: { case: kind, value } }]), { headers }),
    )
    return response.messageResponse.value
  }
  return { stock: of('shop.v1.Stock'), health: of('grpc.health.v1.Health'), reflect }
}

export async function* streamOf(items) {
  yield* items
}

export async function all(stream) {
  const items = []
  for await (const item of stream) items.push(item)
  return items
}
