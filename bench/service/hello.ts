/** Loads and types the Greeter service of `hello.proto`, for gRPC and Connect in the RPC benchmark. */
import type { Message } from '@bufbuild/protobuf'
import type { GenMessage, GenService } from '@bufbuild/protobuf/codegenv2'
import { protoService } from '../harness/proto.ts'
import type { ProtoService } from '../harness/proto.ts'

type HelloRequest = Message<'bench.HelloRequest'> & { name: string }
type HelloReply = Message<'bench.HelloReply'> & { message: string }

type Greeter = GenService<{
  hello: { methodKind: 'unary'; input: GenMessage<HelloRequest>; output: GenMessage<HelloReply> }
}>

export const greeter = (): ProtoService<Greeter> => protoService('bench/service/hello.proto', 'bench.Greeter')
