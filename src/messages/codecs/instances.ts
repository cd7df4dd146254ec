/**
 * Decides how the message codecs encode class instances. An instance is sent as its own enumerable fields, and is
 * refused if its content is stored elsewhere and is lost.
 */
import { builtInTag, isError, text, utf8 } from '../../../base/index.ts'
import { unsendable } from './errors.ts'
import { isInMethod, lossOf } from './losses.ts'

/** The object whose own enumerable fields stand for an instance. Throws `NotCanonical` if its content would be lost. */
export function fieldsOfInstance(value: object, format: string): object {
  const tag = builtInTag(value)
  const hasFields = Object.keys(value).length > 0
  if (tag === 'Error' || isError(value)) {
    // The message of an error is an own field, too, but not an enumerable one.
    if (!isInMethod()) return { ...value, ...nameAndMessage(value as Error) }
    if (hasFields) return { ...value, message: (value as Error).message }
  }
  if (!hidesContent(value, tag, hasFields)) return value
  const className = (value as { readonly constructor?: { readonly name?: string } }).constructor?.name
  const name = tag === 'Object' ? className || tag : tag
  const what = `${/^[AEIO]/.test(name) ? 'an' : 'a'} ${name}`
  if (ArrayBuffer.isView(value)) throw unsendable(what, format)
  throw lossOf('then' in value ? 'promise' : 'instance', what, format)
}

/**
 * Refuses an error that a handler has caught and passes on to its caller, because its message may be private. One with fields, such
 * as a code, is meant as data.
 */
export function refuseBareError(value: unknown, format: string): void {
  if (isError(value) && !('toJSON' in value) && Object.keys(value).length === 0) throw unsendable('an Error', format)
}

/** Only the outermost error gets a second attempt, because errors that refer to each other would take exponential time. */
let isInError = false

/**
 * Encodes an error, or only its name and message if `encode` fails on its other parts, such as the request of an HTTP client. A refusal
 * would lose the job or event that reports the error.
 */
export function encodeError<T>(error: Error, encode: (value: object) => T): T {
  if (isInError || isInMethod()) return encode(error)
  isInError = true
  try {
    return encode(error)
  } catch {
    return encode(nameAndMessage(error))
  } finally {
    isInError = false
  }
}

/** A message may have been cut inside a character. */
function nameAndMessage({ name, message }: { readonly name: unknown; readonly message: unknown }): object {
  return { name, message: text(utf8(String(message))) }
}

function hidesContent(value: object, tag: string, hasFields: boolean): boolean {
  if (isPending(value)) return true
  // Built-in classes have tags, but an application may give one to its own class, too.
  if (tag !== 'Object') return !hasFields || isBuiltIn(value, tag)
  return !hasFields && hasStateInClass(value)
}

/** Promises of any library, and Node's streams. Their fields are bookkeeping, and their content comes later. */
function isPending(value: { readonly then?: unknown; readonly pipe?: unknown }): boolean {
  return typeof value.then === 'function' || (typeof value.pipe === 'function' && Symbol.asyncIterator in value)
}

const boxTags = new Set(['String', 'Number', 'Boolean', 'BigInt', 'Symbol'])

function isBuiltIn(value: object, tag: string): boolean {
  if (ArrayBuffer.isView(value) || boxTags.has(tag)) return true
  const builtIn = (globalThis as Record<string, unknown>)[tag]
  return typeof builtIn === 'function' && value instanceof builtIn
}

/** Tells an empty instance from one with an iterator, getters, inherited data or private fields. */
function hasStateInClass(value: object): boolean {
  if (Symbol.iterator in value || Symbol.asyncIterator in value) return true
  const prototype = Object.getPrototypeOf(value) as object | null
  // The last prototype is `Object.prototype`, possibly that of another realm.
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return false
  return Object.values(Object.getOwnPropertyDescriptors(prototype)).some(revealsState) || hasStateInClass(prototype)
}

function revealsState(member: PropertyDescriptor): boolean {
  // Reflection does not show private fields; only the source text of the class does.
  if (typeof member.value === 'function') return String(member.value).includes('this.#')
  return member.get !== undefined || member.enumerable === true
}
