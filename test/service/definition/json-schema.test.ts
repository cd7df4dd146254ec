import { toStandardJsonSchema } from '@valibot/to-json-schema'
import { type as ark } from 'arktype'
import * as v from 'valibot'
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import type { Schema } from '../../../src/platform/service/definition/contract.ts'
import { jsonSchemaOf } from '../../../src/platform/service/definition/json-schema.ts'
import { type } from '../../../src/platform/service/definition/service.ts'

const schemas: Readonly<Record<string, Schema>> = {
  zod: z.object({ name: z.string(), age: z.number().optional() }),
  valibot: toStandardJsonSchema(v.object({ name: v.string(), age: v.optional(v.number()) })),
  arktype: ark({ name: 'string', 'age?': 'number' }),
}

describe('the JSON Schema', () => {
  test.each(Object.entries(schemas))('of a schema of %s is what the library says', (_library, schema) => {
    expect(jsonSchemaOf(schema, 'input')).toMatchObject({
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      type: 'object',
      properties: { name: { type: 'string' }, age: { type: 'number' } },
      required: ['name'],
    })
  })

  test('differs for what goes in and what comes out', () => {
    const schema = z.object({ limit: z.number().default(10) })
    expect(jsonSchemaOf(schema, 'input')).not.toHaveProperty('required')
    expect(jsonSchemaOf(schema, 'output')).toMatchObject({ required: ['limit'] })
  })

  test('leaves open only the parts that JSON Schema lacks', () => {
    const properties = { name: { type: 'string' }, born: {} }
    expect(jsonSchemaOf(z.object({ name: z.string(), born: z.date() }), 'input')).toMatchObject({ properties })
    const valibot = toStandardJsonSchema(v.object({ name: v.string(), born: v.date() }))
    expect(jsonSchemaOf(valibot, 'input')).toMatchObject({ properties })
    expect(jsonSchemaOf(ark({ name: 'string', born: 'Date' }), 'input')).toMatchObject({ properties })
  })

  test('can be written by hand', () => {
    expect(jsonSchemaOf(type<string>({ type: 'string' }), 'output')).toEqual({ type: 'string' })
  })

  test('is open where the library does not know, or fails', () => {
    expect(jsonSchemaOf(v.string(), 'input')).toEqual({})
    const { '~standard': standard } = type<string>()
    const fail = (): never => {
      throw new Error('not today')
    }
    const failing = { '~standard': { ...standard, jsonSchema: { input: fail, output: () => 3 } } }
    expect(jsonSchemaOf(failing, 'input')).toEqual({})
    expect(jsonSchemaOf(failing, 'output')).toEqual({})
  })
})
