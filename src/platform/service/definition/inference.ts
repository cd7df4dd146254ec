/**
 * Infers the types of handlers and clients from a service definition.
 *
 * Because of defaults and transformations, a schema has an input type and an output type. The server validates both
 * requests and responses. So callers pass the input type of the request schema, and receive the output type of the
 * response schema.
 */
import type { Context } from '../../../messages/index.ts'
import type { CallOptions } from '../api.ts'
import type { Endpoint, Endpoints, Many, Schema } from './contract.ts'

/** What goes into a schema. */
export type InputOf<S extends Schema> = NonNullable<S['~standard']['types']>['input']

/** What comes out of a schema. */
export type OutputOf<S extends Schema> = NonNullable<S['~standard']['types']>['output']

/** The type of the input that a handler receives, after validation. */
type HandlerInput<E extends Endpoint> = E extends { readonly input: infer I }
  ? I extends Many<infer S>
    ? AsyncIterable<OutputOf<S>>
    : I extends Schema
      ? OutputOf<I>
      : unknown
  : unknown

/** A handler's return type. `& object` excludes strings, which are iterable but are not a stream of responses. */
type HandlerOutput<E extends Endpoint> = E extends { readonly output: infer O }
  ? O extends Many<infer S>
    ? AsyncIterable<InputOf<S>> | (Iterable<InputOf<S>> & object)
    : O extends Schema
      ? InputOf<O>
      : unknown
  : unknown

/** The type of the input that a caller passes to an endpoint. */
type CallerInput<E extends Endpoint> = E extends { readonly input: infer I }
  ? I extends Many<infer S>
    ? AsyncIterable<InputOf<S>>
    : I extends Schema
      ? InputOf<I>
      : unknown
  : unknown

/** The type that a call of an endpoint returns. */
type CallerOutput<E extends Endpoint> = E extends { readonly output: infer O }
  ? O extends Many<infer S>
    ? AsyncIterable<OutputOf<S>>
    : O extends Schema
      ? Promise<OutputOf<O>>
      : Promise<unknown>
  : Promise<unknown>

export type HandlerOf<E extends Endpoint> = (
  input: HandlerInput<E>,
  context: Context,
) => HandlerOutput<E> | Promise<HandlerOutput<E>>

/** One handler for each endpoint: a function, an async function, or a generator for streamed responses. */
export type HandlersOf<E extends Endpoints> = { readonly [Name in keyof E]: HandlerOf<E[Name]> }

/** A function that calls an endpoint. The argument may be left out where the endpoint can do without. */
export type CallOf<E extends Endpoint> =
  undefined extends CallerInput<E>
    ? (input?: CallerInput<E>, options?: CallOptions) => CallerOutput<E>
    : (input: CallerInput<E>, options?: CallOptions) => CallerOutput<E>

/** The endpoints of a definition as functions. */
export type ClientOf<E extends Endpoints> = { readonly [Name in keyof E]: CallOf<E[Name]> }
