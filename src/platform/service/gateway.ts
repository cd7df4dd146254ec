/** Internal exports of the service framework for the HTTP gateway. They are not part of the public API. */
export type { App, ServiceLimits, ServicePorts } from './api.ts'
export { createApp } from './app.ts'
export { topicsService } from './broadcast/topic.ts'
export type { Codec } from './codecs/codec.ts'
export type { Description, EndpointDescription, JsonSchema } from './definition/describe.ts'
export { describeEndpoint } from './definition/describe.ts'
export { serviceName } from './definition/names.ts'
export type { Discovery, InstanceWatch, Instance } from './discovery/discovery.ts'
export { decodeEntry, servicePrefix, servicesPrefix } from './discovery/entry.ts'
export { RetryDelay } from './discovery/pauses.ts'
export { noHeaders, sendError } from './door/answers.ts'
export { createBareListener, type HttpListener } from './door/door.ts'
export { HttpError } from './door/errors.ts'
export { forwardedCodecs, Forwarder } from './door/forwarder.ts'
export { remoteOf, tokenOf } from './door/head.ts'
export { headerOf, Http1Exchange, isEncrypted } from './door/http1.ts'
export { type BuiltInRoute, pathAndQuery } from './door/requests.ts'
export {
  type RequestHeaders,
  type TargetFinder,
  noService,
  normalizeName,
  type Target,
  Targets,
  firstWordOf,
} from './door/targets.ts'
export { settle, type MaybePromise, andThen } from './door/turns.ts'
export { defaultLimits } from './options.ts'
export { createAuthorizer } from './rights/create.ts'
export type { Authorizer } from './rights/rights.ts'
export type { InboundCall, CallerCredentials } from './wire/arrival.ts'
