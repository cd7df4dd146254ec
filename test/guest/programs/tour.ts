// Uses all of nitro.ts. The tours in the other languages have the same methods, and must give the same answers.
import * as nitro from './nitro'
import { arg, argBytes, argInt, argLength, field, returnBytes, returnInt, returnText } from './nitro'

export function echo(): void {
  const name = arg('name')
  field('length')
  returnInt(argLength(name))
  if (argLength(name) < 0) return
  field('text')
  returnText(arg(name))
  field('bytes')
  returnBytes(argBytes(name))
}

export function put(): void {
  nitro.put(argBytes('key'), argBytes('value'))
}

export function get(): void {
  const text = nitro.get(arg('key'))
  if (text !== null) returnText(text)
}

export function bytes(): void {
  const value = nitro.getBytes(argBytes('key'))
  if (value !== null) returnBytes(value)
}

export function remove(): void {
  returnInt(i64(nitro.deleteKey(arg('key'))))
}

export function twice(): void {
  nitro.putInt('number', argInt('number'))
  nitro.putInt('number', 2 * nitro.getInt('number'))
}

export function refuse(): void {
  nitro.put('undone', 'yes')
  nitro.fail(arg('code'))
}

export function list(): void {
  const key = argBytes('key')
  const isReverse = argInt('reverse') === 1
  const found = argLength('end') < 0 ? nitro.scanPrefix(key, isReverse) : nitro.scan(key, arg('end'), isReverse)
  const listing = new Uint8Array(200_000)
  let at = 0
  for (let left = argInt('limit'); found.next();) {
    listing.set(found.key, at)
    at += found.key.length
    listing[at++] = 0x3d
    listing.set(found.value, at)
    at += found.value.length
    listing[at++] = 0x3b
    if (--left === 0) break
    if (argLength('nested') >= 0) nitro.scanPrefix('').next()
  }
  returnBytes(listing.subarray(0, at))
}

export function announce(): void {
  nitro.emit('news', 'grüß')
  nitro.print(nitro.textOf(Uint8Array.wrap(String.UTF8.encode('grüß'))))
}

export function lend(): void {
  const lease = nitro.leaseGrant(argInt('ttl'))
  nitro.put('lent', 'yes', lease)
  returnInt(lease)
}

export function left(): void {
  returnInt(nitro.leaseLeft(argInt('lease')))
}

export function keep(): void {
  nitro.leaseKeep(argInt('lease'))
}

export function revoke(): void {
  nitro.leaseRevoke(argInt('lease'))
}

export function held(): void {
  returnInt(i64(nitro.holds('grant')))
}

export function moment(): void {
  field('log')
  returnInt(nitro.logTime())
  field('wall')
  returnInt(nitro.wallTime())
  field('revision')
  returnInt(nitro.revision())
  field('random')
  returnInt(nitro.randomInt() >> 11)
}

export function crash(): void {
  throw new Error('on purpose')
}
