/**
 * The messages of gRPC's health check and server reflection
 * (https://github.com/grpc/grpc/blob/master/doc/health-checking.md, and server-reflection.md beside it).
 */
import { describeFiles } from '../../codecs/protobuf-descriptors.ts'
import { loadProtoFiles } from '../../codecs/protobuf-files.ts'
import { protobufCodec } from '../../codecs/protobuf.ts'
import type { ProtobufCodec } from '../../codecs/protobuf.ts'
import type { ProtoDescription } from '../../definition/describe.ts'

const health = `syntax = "proto3"; package grpc.health.v1;
service Health {
  rpc Check (HealthCheckRequest) returns (HealthCheckResponse);
  rpc Watch (HealthCheckRequest) returns (stream HealthCheckResponse);
}
message HealthCheckRequest { string service = 1; }
message HealthCheckResponse {
  enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
  ServingStatus status = 1;
}`

const reflection = (version: string): string => `syntax = "proto3"; package grpc.reflection.${version};
service ServerReflection {
  rpc ServerReflectionInfo (stream ServerReflectionRequest) returns (stream ServerReflectionResponse);
}
message ServerReflectionRequest {
  string host = 1;
  oneof message_request {
    string file_by_filename = 3; string file_containing_symbol = 4; ExtensionRequest file_containing_extension = 5;
    string all_extension_numbers_of_type = 6; string list_services = 7;
  }
}
message ServerReflectionResponse {
  string valid_host = 1; ServerReflectionRequest original_request = 2;
  oneof message_response {
    FileDescriptorResponse file_descriptor_response = 4; ExtensionNumberResponse all_extension_numbers_response = 5;
    ListServiceResponse list_services_response = 6; ErrorResponse error_response = 7;
  }
}
message ExtensionRequest { string containing_type = 1; int32 extension_number = 2; }
message FileDescriptorResponse { repeated bytes file_descriptor_proto = 1; }
message ExtensionNumberResponse { string base_type_name = 1; repeated int32 extension_number = 2; }
message ListServiceResponse { repeated ServiceResponse service = 1; }
message ServiceResponse { string name = 1; }
message ErrorResponse { int32 error_code = 1; string error_message = 2; }`

/** The details of errors, which tools look up to print them. */
const errorDetails = `syntax = "proto3"; package google.rpc; import "google/protobuf/struct.proto";
message ErrorInfo { string reason = 1; string domain = 2; map<string, string> metadata = 3; }`

/** One standard service, whose methods all have the same messages. Its text is parsed on first use. */
export class StandardSchema {
  private readonly text: string
  private readonly place: { readonly service: string; readonly endpoint: string }
  private parsed: ProtobufCodec | undefined

  constructor(text: string, service: string, endpoint: string) {
    this.text = text
    this.place = { service, endpoint }
  }

  private get codec(): ProtobufCodec {
    return (this.parsed ??= protobufCodec(this.text, []))
  }

  get description(): ProtoDescription {
    const rpcs = [...this.codec.rpcs]
    return { files: rpcs[0]?.[1].files() ?? [], methods: rpcs.map(([endpoint, { name }]) => ({ endpoint, name })) }
  }

  decode(request: Uint8Array): unknown {
    return this.codec.decode(request, { ...this.place, side: 'input' })
  }

  encode(response: object): Uint8Array {
    return this.codec.encode(response, { ...this.place, side: 'output' })
  }
}

export const healthSchema: StandardSchema = new StandardSchema(health, 'health', 'check')
export const reflectionSchema: StandardSchema = new StandardSchema(
  reflection('v1'),
  'serverreflection',
  'serverreflectioninfo',
)
const schemas: readonly StandardSchema[] = [
  healthSchema,
  reflectionSchema,
  new StandardSchema(reflection('v1alpha'), 'serverreflection', 'serverreflectioninfo'),
]

let protos: readonly ProtoDescription[] | undefined

/** The files that reflection shows to every caller. */
export function standardProtos(): readonly ProtoDescription[] {
  if (protos !== undefined) return protos
  const details = loadProtoFiles(errorDetails, { folders: [], read: () => undefined })
  protos = [
    ...schemas.map((one) => one.description),
    { files: describeFiles(details, 'google/rpc/error_info.proto'), methods: [] },
  ]
  return protos
}
