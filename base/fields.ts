/** Reads the fields of a decoded, untrusted map and validates their types. */
import { isBytes } from './realms.ts'
import { NitroError } from './errors.ts'

/** One map. Each method throws `MalformedFrame` if the field is missing or has another type. */
export class Fields {
  private readonly map: Readonly<Record<string, unknown>>
  private readonly what: string

  /** `what` names the map in errors. */
  constructor(map: unknown, what: string) {
    this.what = what
    if (typeof map !== 'object' || map === null || Array.isArray(map)) throw this.wrong('is no map')
    this.map = map as Readonly<Record<string, unknown>>
  }

  has(name: string): boolean {
    return this.map[name] !== undefined
  }

  text(name: string): string {
    const value = this.map[name]
    return typeof value === 'string' ? value : this.refuse(name)
  }

  bytes(name: string): Uint8Array {
    const value = this.map[name]
    return isBytes(value) ? value : this.refuse(name)
  }

  /** Reads a non-negative safe integer. */
  count(name: string): number {
    const value = this.map[name]
    return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : this.refuse(name)
  }

  number(name: string): number {
    const value = this.map[name]
    return typeof value === 'number' ? value : this.refuse(name)
  }

  isTrue(name: string): boolean {
    const value = this.map[name]
    return typeof value === 'boolean' ? value : this.refuse(name)
  }

  list<T>(name: string, read: (item: unknown) => T): readonly T[] {
    const value = this.map[name]
    return Array.isArray(value) ? value.map(read) : this.refuse(name)
  }

  /** Reads a nested map. */
  within(name: string): Fields {
    return new Fields(this.map[name], `${name} of ${this.what}`)
  }

  /** Reads a string that must be one of `texts`. */
  oneOf<T extends string>(name: string, texts: readonly T[]): T {
    const value = this.text(name)
    return texts.find((one) => one === value) ?? this.refuse(name)
  }

  texts(name: string): readonly string[] {
    return this.list(name, (item) => (typeof item === 'string' ? item : this.refuse(name)))
  }

  private refuse(name: string): never {
    throw this.wrong(`has no valid ${name}`)
  }

  private wrong(why: string): NitroError {
    return new NitroError('MalformedFrame', `${this.what} ${why}`)
  }
}
