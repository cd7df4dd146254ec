/** An application that records its answers. A careless one then destroys all data that it has given or got. */
import { hex, isBytes, isPlainObject } from '../../../base/index.ts'

/** The public fields of data. A handle, such as a lock or a signal, has none. */
function fieldsOf(value): string[] | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  if ('keyText' in value) return 'type' in value ? ['type', 'key', 'entry', 'previous'] : Object.keys(value)
  if (!Array.isArray(value) && !isPlainObject(value)) return undefined
  return Object.keys(value).filter((name) => typeof value[name] !== 'function')
}

/** Overwrites and transfers the whole buffer of each byte array, and changes every field that is not frozen. */
export function destroy(value): void {
  if (isBytes(value)) {
    const { buffer } = value
    if (buffer.byteLength > 0) new Uint8Array(buffer).fill(0xee)
    try {
      structuredClone(buffer, { transfer: [buffer] })
    } catch {
      // It has been transferred by another view already.
    }
  }
  for (const name of fieldsOf(value) ?? []) {
    const field = value[name]
    destroy(field)
    Reflect.set(value, name, { number: 777, string: 'changed', boolean: !field }[typeof field] ?? field)
  }
  if (Array.isArray(value)) Reflect.set(value, 'length', 0)
}

function copyOf(value) {
  if (isBytes(value)) return new Uint8Array(value)
  if (Array.isArray(value)) return value.map(copyOf)
  const fields = fieldsOf(value)
  return fields ? Object.fromEntries(fields.map((name) => [name, copyOf(value[name])])) : value
}

function printable(name, value) {
  // The signature of a token is random.
  if (name === 'token' && typeof value === 'string') return value.replace(/\.[^.]*$/, '')
  if (isBytes(value)) return hex(value)
  return Object(value) === value && fieldsOf(value) === undefined ? 'handle' : value
}

export class Application {
  readonly answers: string[] = []
  readonly called = new Set<string>()
  private readonly isCareless: boolean

  constructor(isCareless: boolean) {
    this.isCareless = isCareless
  }

  readonly drop = (data): void => {
    if (this.isCareless) destroy(data)
  }

  /** Records data, drops it, and returns a copy. */
  readonly take = (name: string, data) => {
    const copy = copyOf(data)
    this.answers.push(`${name} ${JSON.stringify(copy, printable)}`)
    this.drop(data)
    return copy
  }

  /** Takes up to `count` items of an iteration. */
  readonly items = async (iterable, count = Infinity): Promise<void> => {
    let left = count
    for await (const item of iterable) {
      this.take('item', item)
      if (--left === 0) return
    }
  }

  /** Takes the error of a call that must fail. */
  readonly refused = (call: Promise<unknown>): Promise<void> =>
    call.then(
      () => Promise.reject(new Error('the call has succeeded')),
      ({ code, details }) => void this.take('error', { code, details }),
    )

  /**
   * Wraps an object that has these interfaces. Arguments are dropped as soon as a method returns, and results are taken,
   * unless they are handles.
   */
  readonly use = (interfaces: string, target) =>
    new Proxy(
      {},
      {
        get: (_, method: string) => {
          if (typeof target[method] !== 'function') return target[method]
          const names = interfaces.split(' ').map((name) => `${name}.${method}`)
          const take = (result) => (isHandle(result) ? result : this.take(names[0], result))
          return (...args) => {
            for (const name of names) this.called.add(name)
            const result = target[method](...args)
            this.drop(args)
            return result instanceof Promise ? result.then(take) : take(result)
          }
        },
      },
    )
}

function isHandle(result): boolean {
  return fieldsOf(result) !== undefined && Object.values(result).some((field) => typeof field === 'function')
}
