import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { isNitroError } from '../../../base/index.ts'
import type { Schema } from '../../../src/platform/service/definition/contract.ts'
import { ServiceError } from '../../../src/platform/service/definition/service-error.ts'
import { many, service, type } from '../../../src/platform/service/definition/service.ts'

const refusedWith = (message: RegExp): unknown =>
  expect.objectContaining({ code: 'InvalidArgument', message: expect.stringMatching(message) as string })

describe('service()', () => {
  test('gives the service its canonical name', () => {
    expect(service('Order_Book', {}).name).toBe('order-book')
    expect(() => service('9lives', {})).toThrow(refusedWith(/no name of a service/))
  })

  test('refuses two endpoints that callers can not tell apart', () => {
    expect(() => service('shop', { addItem: {}, 'add-item': {} })).toThrow(
      refusedWith(/"addItem" and "add-item" of the service shop/),
    )
    expect(() => service('shop', { add: {}, 'shop.add': {} })).toThrow(refusedWith(/same endpoint/))
  })

  test('refuses a side that is no schema, and names it', () => {
    const notOne = { name: z.string() } as unknown as Schema
    expect(() => service('shop', { buy: { input: notOne } })).toThrow(refusedWith(/the input of shop.buy is no schema/))
    expect(() => many(notOne)).toThrow(refusedWith(/many\(\) takes a schema/))
  })

  test('refuses what endpoints do not have, and names it', () => {
    const mistyped = { input: z.string(), read: true }
    expect(() => service('shop', { list: mistyped })).toThrow(
      refusedWith(/shop.list has "read", but endpoints only .* reads/),
    )
    const handler = (() => 1) as unknown as object
    expect(() => service('shop', { list: handler })).toThrow(refusedWith(/shop.list must be an object/))
  })
})

describe('type()', () => {
  test('makes a schema that lets everything pass as it is', () => {
    const value = { any: 'thing' }
    expect(type<number>()['~standard'].validate(value)).toEqual({ value })
  })
})

describe('a ServiceError', () => {
  test('has a reason, a status and details, and says that the call ran', () => {
    const error = new ServiceError('OutOfStock', 'only 3 are left', { status: 409, details: { left: 3 } })
    expect(isNitroError(error, 'ServiceError')).toBe(true)
    expect(error).toMatchObject({ reason: 'OutOfStock', status: 409, details: { left: 3 }, executed: 'yes' })
    expect(new ServiceError('Closed', 'come back tomorrow')).toMatchObject({ status: 400, details: {} })
  })

  test('has no status of a success', () => {
    expect(() => new ServiceError('Fine', 'all is well', { status: 200 })).toThrow(refusedWith(/400 to 599, not 200/))
  })
})
