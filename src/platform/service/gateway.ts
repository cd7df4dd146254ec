/** Internal exports of the service framework for the HTTP gateway. They are not part of the public API. */
export type { App, ServiceLimits, ServicePorts } from './api.ts'
export { createApp } from './app.ts'
export { topicsService } from './broadcast/topic.ts'
export type { Codec } from './codecs/codec.ts'
export type { Description, EndpointDescription, JsonSchema, ProtoDescription } from './definition/describe.ts'
export { describeEndpoint } from './definition/describe.ts'
export { serviceName } from './definition/names.ts'
export type { Discovery, InstanceWatch, Instance } from './discovery/discovery.ts'
export { decodeEntry, servicePrefix, servicesPrefix } from './discovery/entry.ts'
export { backgroundBackoff } from './discovery/backoff.ts'
export { noHeaders, sendError } from './http/response-writers.ts'
export { createBareListener, type HttpListener } from './http/listener.ts'
export { MemorySocket } from './http/memory-socket.ts'
export { HttpError, statusOf } from './http/errors.ts'
export { forwardedCodecs, Forwarder } from './http/forwarder.ts'
export { remoteOf, tokenOf } from './http/head.ts'
export { headerOf, Http1Exchange, isEncrypted } from './http/http1.ts'
export { Http2Exchange } from './http/http2.ts'
export { type BuiltInRoute, pathAndQuery } from './http/router.ts'
export {
  type RequestHeaders,
  type TargetFinder,
  noService,
  normalizeName,
  type Target,
  Targets,
  firstWordOf,
} from './http/targets.ts'
export { settle, type MaybePromise, andThen } from './http/maybe-promise.ts'
export { defaultLimits } from './options.ts'
export { createAuthorizer } from './auth/create.ts'
export type { Authorizer } from './auth/authorizer.ts'
export type { InboundCall, CallerCredentials } from './wire/inbound-call.ts'
export { replyHeadersOf } from './wire/failures.ts'
export { callableProtos, withoutPackage, type GrpcCatalog, type HealthStatus } from './http/standard/catalog.ts'
