// What a deployed program in AssemblyScript can ask of NitroState. The manual is docs/coding/webassembly.md.
// A key or a value is a string, which is stored as UTF-8, or a Uint8Array. Keys lie in the program's folder.
// A function that can't do its work ends the call, and all changes are undone. Times are milliseconds.

@external('nitro', 'arg') declare function hostArg(name: usize, length: i32, out: usize, room: i32): i32
@external('nitro', 'arg_int') declare function hostArgInt(name: usize, length: i32): i64
@external('nitro', 'arg_length') declare function hostArgLength(name: usize, length: i32): i32
@external('nitro', 'holds') declare function hostHolds(name: usize, length: i32): bool
@external('nitro', 'return_text') declare function hostReturnText(text: usize, length: i32): void
@external('nitro', 'return_bytes') declare function hostReturnBytes(bytes: usize, length: i32): void
@external('nitro', 'field') declare function hostField(name: usize, length: i32): void
@external('nitro', 'fail') declare function hostFail(code: usize, length: i32): void
@external('nitro', 'get') declare function hostGet(key: usize, length: i32, out: usize, room: i32): i32
@external('nitro', 'put') declare function hostPut(key: usize, length: i32, value: usize, size: i32, lease: i64): void
@external('nitro', 'get_int') declare function hostGetInt(key: usize, length: i32): i64
@external('nitro', 'put_int') declare function hostPutInt(key: usize, length: i32, value: i64): void
@external('nitro', 'delete') declare function hostDelete(key: usize, length: i32): bool
@external('nitro', 'emit') declare function hostEmit(key: usize, length: i32, value: usize, size: i32): void
@external('nitro', 'scan')
declare function hostScan(start: usize, length: i32, end: usize, size: i32, limit: i32, flags: i32): void
@external('nitro', 'next') declare function hostNext(key: usize, room: i32, value: usize, valueRoom: i32): i64
@external('nitro', 'print') declare function hostPrint(text: usize, length: i32): void

/** The room of a first try. What is longer is read again. */
const room = 256

function bytesOf<T>(data: T): Uint8Array {
  if (isString<T>()) return Uint8Array.wrap(String.UTF8.encode(changetype<string>(data)))
  else if (data instanceof Uint8Array) return data
  else ERROR('a key or a value is a string or a Uint8Array, and not null')
  return unreachable()
}

/** Decodes UTF-8, and does not check it. */
export function textOf(bytes: Uint8Array): string {
  return String.UTF8.decodeUnsafe(bytes.dataStart, bytes.length)
}

/** A text. An argument that is missing or of another type ends the call with `BadArguments`. */
export function arg(name: string): string {
  return textOf(argBytes(name))
}

/** Bytes, or a text as UTF-8. */
export function argBytes(name: string): Uint8Array {
  const bytes = bytesOf(name)
  const out = new Uint8Array(max(0, hostArgLength(bytes.dataStart, bytes.length)))
  hostArg(bytes.dataStart, bytes.length, out.dataStart, out.length)
  return out
}

/** A whole number; false and true are 0 and 1. */
export function argInt(name: string): i64 {
  const bytes = bytesOf(name)
  return hostArgInt(bytes.dataStart, bytes.length)
}

/** The bytes of a text or of bytes, 0 for other types, and -1 if the argument is missing or null. */
export function argLength(name: string): i32 {
  const bytes = bytesOf(name)
  return hostArgLength(bytes.dataStart, bytes.length)
}

/** Whether the grant in this argument (of a lock, a permit or a leadership) is held. */
export function holds(name: string): bool {
  const bytes = bytesOf(name)
  return hostHolds(bytes.dataStart, bytes.length)
}

/** Sets the result, which is null until then; the method goes on. At most 2^53 - 1 either way. */
@external('nitro', 'return_int') export declare function returnInt(value: i64): void

export function returnText(text: string): void {
  const bytes = bytesOf(text)
  hostReturnText(bytes.dataStart, bytes.length)
}

export function returnBytes(bytes: Uint8Array): void {
  hostReturnBytes(bytes.dataStart, bytes.length)
}

/** Makes the result an object, and the next `return` function sets this field of it. */
export function field(name: string): void {
  const bytes = bytesOf(name)
  hostField(bytes.dataStart, bytes.length)
}

/** Ends the call and undoes its changes. The caller gets a `ProgramError` with this code. */
export function fail(code: string): void {
  const bytes = bytesOf(code)
  hostFail(bytes.dataStart, bytes.length)
}

/** A value as text. A call sees its own changes. */
export function get<K>(key: K): string | null {
  const value = getBytes(key)
  return value === null ? null : textOf(value)
}

export function getBytes<K>(key: K): Uint8Array | null {
  const bytes = bytesOf(key)
  let value = new Uint8Array(room)
  const length = hostGet(bytes.dataStart, bytes.length, value.dataStart, room)
  if (length < 0) return null
  if (length <= room) return value.slice(0, length)
  value = new Uint8Array(length)
  hostGet(bytes.dataStart, bytes.length, value.dataStart, length)
  return value
}

/** With a lease, the key is deleted when that ends. */
export function put<K, V>(key: K, value: V, lease: i64 = 0): void {
  const bytes = bytesOf(key)
  const content = bytesOf(value)
  hostPut(bytes.dataStart, bytes.length, content.dataStart, content.length, lease)
}

/** Numbers are stored as decimal text. A missing key counts as 0. */
export function getInt<K>(key: K): i64 {
  const bytes = bytesOf(key)
  return hostGetInt(bytes.dataStart, bytes.length)
}

export function putInt<K>(key: K, value: i64): void {
  const bytes = bytesOf(key)
  hostPutInt(bytes.dataStart, bytes.length, value)
}

/** Gives whether the key was there. */
export function deleteKey<K>(key: K): bool {
  const bytes = bytesOf(key)
  return hostDelete(bytes.dataStart, bytes.length)
}

/** Sends an event to the watches of a key, whose value stays. */
export function emit<K, V>(key: K, value: V): void {
  const bytes = bytesOf(key)
  const content = bytesOf(value)
  hostEmit(bytes.dataStart, bytes.length, content.dataStart, content.length)
}

/** The records from `start` to before `end`; with an empty end, all from `start` on. */
export function scan<S, E>(start: S, end: E, isReverse: bool = false): Scan {
  return new Scan(bytesOf(start), bytesOf(end), isReverse)
}

export function scanPrefix<K>(prefix: K, isReverse: bool = false): Scan {
  const start = bytesOf(prefix)
  let length = start.length
  while (length > 0 && start[length - 1] === 0xff) length--
  const end = start.slice(0, length)
  if (length > 0) end[length - 1] += 1
  return new Scan(start, end, isReverse)
}

/** The host has one scan at a time, so a `Scan` begins again with what is left of it if another came between. */
let begun: Scan | null = null

/** `for (const found = scanPrefix('user/'); found.next(); ) print(textOf(found.key))`. Scans may be nested. */
export class Scan {
  key: Uint8Array = new Uint8Array(0)
  value: Uint8Array = new Uint8Array(0)
  private isOver: bool = false

  constructor(private start: Uint8Array, private end: Uint8Array, private isReverse: bool) {}

  /** Reads the next record into `key` and `value`; false at the end. */
  next(): bool {
    let key = new Uint8Array(room)
    let value = new Uint8Array(room)
    while (!this.isOver) {
      const start = this.start
      const end = this.end
      if (begun !== this) hostScan(start.dataStart, start.length, end.dataStart, end.length, 0, i32(this.isReverse))
      begun = this
      const lengths = hostNext(key.dataStart, key.length, value.dataStart, value.length)
      const keyLength = i32(lengths >> 32)
      const valueLength = i32(lengths)
      if (lengths < 0) this.isOver = true
      else if (keyLength <= key.length && valueLength <= value.length) {
        this.pass(key.slice(0, keyLength), value.slice(0, valueLength))
        return true
      } else {
        key = new Uint8Array(keyLength)
        value = new Uint8Array(valueLength)
        begun = null
      }
    }
    return false
  }

  private pass(key: Uint8Array, value: Uint8Array): void {
    this.key = key
    this.value = value
    // Forward, the rest begins at the key with a zero behind it.
    const bound = new Uint8Array(key.length + i32(!this.isReverse))
    bound.set(key)
    if (this.isReverse) this.end = bound
    else this.start = bound
    // Nothing comes before the empty key, and as an end it would mean none.
    this.isOver = bound.length === 0
  }
}

/** Makes a lease. One that has a key outside the folder can't be used, kept or revoked. */
@external('nitro', 'lease_grant') export declare function leaseGrant(ttl: i64): i64
/** Gives the lease its whole time again. */
@external('nitro', 'lease_keep') export declare function leaseKeep(lease: i64): void
/** -1 if it has ended. */
@external('nitro', 'lease_left') export declare function leaseLeft(lease: i64): i64
/** Deletes its keys, too. */
@external('nitro', 'lease_revoke') export declare function leaseRevoke(lease: i64): void

/** The time of the log, which never goes back. */
@external('nitro', 'time') export declare function logTime(): i64
/** Since 1970, by the leader's clock. */
@external('nitro', 'wall_time') export declare function wallTime(): i64
/** The one that this call's changes take; in a query, that of the store. */
@external('nitro', 'revision') export declare function revision(): i64
/** 64 bits from the log, not fit for secrets. Not in queries. */
@external('nitro', 'random') export declare function randomInt(): i64

/** For tests: goes to the option `print` of `openNode`. */
export function print(text: string): void {
  const bytes = bytesOf(text)
  hostPrint(bytes.dataStart, bytes.length)
}

/** A `throw` or a failed check ends the call with `Trap`. With `--use abort=nitro/printAbort` it says why first. */
function printAbort(message: string | null, file: string | null, line: u32, column: u32): void {
  print(`${message === null ? 'abort' : message} at ${file === null ? '' : file}:${line}:${column}`)
}
