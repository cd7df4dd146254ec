/**
 * Decodes and validates the inputs of service handlers, and validates and encodes their outputs. Returns a promise only
 * for asynchronous schemas.
 */
import { NitroError } from '../../../../base/index.ts'
import { check, invalidInput, isPromise } from '../../../api/codec.ts'
import { refuseBareError } from '../../../messages/codec.ts'
import { invalidOutput } from './errors.ts'
import type { HandledCall } from './handled-call.ts'

/** What the handler gets for a message. */
export function inputOf({ codec, route }: HandledCall, message: Uint8Array, bytesMax: number): unknown {
  if (message.length > bytesMax) throw tooLarge('a message', message, bytesMax)
  const { schema, place } = route.input
  const value = codec.decode(message, place)
  return schema === undefined ? value : check(schema, value, invalidInput)
}

/** The message for what a handler gave. */
export function outputOf(call: HandledCall, result: unknown, bytesMax: number): Uint8Array | PromiseLike<Uint8Array> {
  const { schema } = call.route.output
  if (schema === undefined) return encoded(call, result, bytesMax)
  const value = check(schema, result, invalidOutput)
  return isPromise(value) ? value.then((late) => encoded(call, late, bytesMax)) : encoded(call, value, bytesMax)
}

function encoded({ codec, route }: HandledCall, value: unknown, bytesMax: number): Uint8Array {
  // The caller would take a returned error for a success.
  refuseBareError(value, 'the whole answer')
  const message = codec.encode(value, route.output.place)
  if (message.length > bytesMax) throw tooLarge('the answer', message, bytesMax)
  return message
}

function tooLarge(what: string, message: Uint8Array, bytesMax: number): NitroError {
  const details = { bytes: message.length, bytesMax }
  return new NitroError('RequestTooLarge', `${what} has ${message.length} bytes; at most ${bytesMax}`, { details })
}
