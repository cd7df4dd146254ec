/// <reference types="node" preserve="true" />
/** The service framework, as other folders import it. Users get only what `public.ts` lists. */
export { NitroError, isNitroError } from '../../../base/index.ts'
export type * from './adapters/api.ts'
export type * from './api.ts'
export { createApp } from './app.ts'
export type * from './broadcast/adapter.ts'
export { topic } from './broadcast/topic.ts'
export type { Topic } from './broadcast/topic.ts'
export type { Codec, MessagePlace } from './codecs/codec.ts'
export { allowCalls, forbidCalls } from './codec.ts'
export { protobuf } from './codecs/protobuf.ts'
export type { ProtobufOptions } from './codecs/protobuf.ts'
export { binaryHeader } from './binary-header.ts'
export type { ForwardedAnswer, ForwardedCall } from './call/forward.ts'
export type * from './config/api.ts'
export { defaults } from './config/defaults.ts'
export { env } from './config/env.ts'
export { file } from './config/file.ts'
export type { ConfigSource } from './config/source.ts'
export { stored } from './config/stored.ts'
export type * from './definition/contract.ts'
export type { Description, EndpointDescription, JsonSchema } from './definition/describe.ts'
export type { ClientOf, HandlersOf } from './definition/inference.ts'
export { many, service, type } from './definition/service.ts'
export { ServiceError } from './definition/service-error.ts'
export type { Discovery, Instance, Instances, ServiceSummary, SourcePorts } from './discovery/discovery.ts'
export { dns } from './discovery/dns.ts'
export type { DnsOptions } from './discovery/dns.ts'
export { fixed } from './discovery/fixed.ts'
export { mdns } from './discovery/mdns.ts'
export type { MdnsOptions } from './discovery/mdns-options.ts'
export type { OpenRegistry, Registry, RegistryLease } from './discovery/registry/registry.ts'
export { registryDiscovery } from './discovery/registry/source.ts'
export { answerHttp } from './http/answer-http.ts'
export * from './records/api.ts'
export { postgresRecords } from './records/postgres/store.ts'
export type { PostgresPool } from './records/postgres/store.ts'
export type { RecordStore, TableChange, TablePage, TableRow, TableSpan, TableStore } from './records/store.ts'
export type * from './settings/api.ts'
export type { Around, BackoffOptions, Context, PassingCall } from '../../messages/index.ts'
export type {
  AddJobOptions,
  AddedJob,
  Job,
  JobOptions,
  JobPage,
  JobPageOptions,
  JobState,
  NewJob,
  Queue,
  QueueOptions,
  QueueStatus,
  QueueWorker,
  StoredJob,
  WorkOptions,
} from '../../queues/index.ts'
export { FinalError } from '../../queues/index.ts'
export type * from './streams/adapter.ts'
export type * from './streams/api.ts'
