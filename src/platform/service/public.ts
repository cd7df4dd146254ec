/// <reference types="node" preserve="true" />
/**
 * The public entry point of the service framework. A service is a set of functions that programs, browsers and `curl`
 * call by name.
 *
 * {@link createApp} returns an {@link App}, which serves and calls services, and has streams, records and
 * configuration. {@link service} defines a contract for typed calls.
 */
// oxfmt-ignore
export {
  allowCalls, answerHttp, binaryHeader, createApp, defaults, dns, env, file, FinalError, fixed, forbidCalls,
  isNitroError, many, mdns, missing, NitroError, postgresRecords, protobuf, registryDiscovery, service, ServiceError,
  stored, topic, type,
} from './index.ts'
// oxfmt-ignore
export type {
  AdapterAddress, AdapterContext, AdapterFactory, AdapterHost, AddedJob, AddJobOptions, App, AppendedOptions,
  AppendOptions, AppOptions, Around, BackoffOptions, Balancer, BroadcastAdapter, BroadcastMessage, BroadcastOptions,
  BrokerSubscription, CallOptions, ClientOf, Codec, Config, ConfigOptions, ConfigSource, ConsumeOptions, Consumer,
  Context, Definition, Delivery, Description, Discovery, DnsOptions, Endpoint, EndpointDescription, Endpoints, Event,
  EventToStore, FieldOf, FieldRange, ForwardedAnswer, ForwardedCall, Found, From, GroupStatus, Handler, Handlers,
  HandlersOf, Instance, Instances, Job, JobOptions, JobPage, JobPageOptions, JobState, JsonSchema, Many, MdnsOptions,
  MessagePlace, NewJob, OpenRegistry, PassingCall, Plugin, PostgresPool, ProtobufOptions, PutRecordOptions, Queue,
  QueueOptions, QueueStatus, QueueWorker, ReadEventsOptions, RecordQuery, Records, RecordsOptions, RecordStore,
  Registry, RegistryLease, Schema, SchemaIssue, SchemaResult, ServiceLimits, ServicePorts, ServiceSummary, SetOptions,
  Settings, SettingsChange, SettingsVersion, SourcePorts, Stored, StoredEvent, StoredJob, StoredPage, StoredRange,
  StoredStream, StoredValue, Stream, StreamAdapter, StreamOptions, StreamSummary, TableChange, TablePage, TableRow,
  TableSpan, TableStore, Topic, WorkOptions,
} from './index.ts'
