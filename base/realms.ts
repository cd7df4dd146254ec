/**
 * Type checks that hold across realms, and across copies of this package.
 *
 * Each realm has its own `Error`, `Object` and `Uint8Array`. Jest runs the package in another realm than Node's modules,
 * and so do `node:vm` and iframes for their values. Hot reload and bundlers load the package's own classes several times.
 */

/** The name of an object's built-in kind, such as `Map`, or the tag that its class has chosen. */
export function builtInTag(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

/** Whether a value is a `Uint8Array` or a `Buffer`. */
export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || (ArrayBuffer.isView(value) && builtInTag(value) === 'Uint8Array')
}

export function isArrayBuffer(value: unknown): value is ArrayBuffer {
  return value instanceof ArrayBuffer || hasForeignTag(value, 'ArrayBuffer')
}

export function isError(value: unknown): value is Error {
  return value instanceof Error || hasForeignTag(value, 'Error') || hasForeignTag(value, 'DOMException')
}

export function isNativePromise(value: unknown): value is Promise<unknown> {
  return value instanceof Promise || hasForeignTag(value, 'Promise')
}

export function isNativeMap(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map || hasForeignTag(value, 'Map')
}

export function isNativeSet(value: unknown): value is Set<unknown> {
  return value instanceof Set || hasForeignTag(value, 'Set')
}

/** Whether an object was made by a literal, or has no prototype. */
export function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === Object.prototype || prototype === null) return true
  return Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf')
}

function hasForeignTag(value: unknown, tag: string): boolean {
  return typeof value === 'object' && value !== null && !(value instanceof Object) && builtInTag(value) === tag
}

/** Makes `instanceof` accept the instances that other copies of the package make of this class. Subclasses are not affected. */
export function shareAcrossCopies(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`nitrostate.${name}`)
  Object.defineProperty(type.prototype, brand, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    configurable: true,
    value(this: object, value: unknown): boolean {
      if (isOwnInstance(value, this)) return true
      return this === type && typeof value === 'object' && value !== null && brand in value
    },
  })
}

/** The ordinary `instanceof`, which knows only this copy of a class. */
export function isOwnInstance(value: unknown, type: object): boolean {
  return Function.prototype[Symbol.hasInstance].call(type, value)
}
