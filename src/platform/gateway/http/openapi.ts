/**
 * Converts service descriptions into the OpenAPI 3.1 document that the HTTP gateway serves
 * (https://spec.openapis.org/oas/v3.1.1).
 */
import type { Description, EndpointDescription, JsonSchema } from '../../service/gateway.ts'

export interface OpenApiOptions {
  /** The gateway's version. */
  readonly version: string
  readonly namespace: string
  /** Whether callers must name the namespace. */
  readonly isNamed: boolean
  readonly descriptions: readonly Description[]
}

const schemas = '#/components/schemas/'
const errorSchema = {
  type: 'object',
  required: ['code', 'message', 'reason', 'executed'],
  properties: {
    code: { type: 'string' },
    message: { type: 'string' },
    reason: { type: 'string' },
    details: {},
    executed: { enum: ['no', 'maybe', 'yes'], description: 'Whether the call has run.' },
  },
}

export function openApiOf({ version, namespace, isNamed, descriptions }: OpenApiOptions): object {
  const paths: Record<string, object> = {}
  const named: Record<string, unknown> = { Error: errorSchema }
  const header = { name: 'Nitro-Namespace', in: 'header', required: true, schema: { const: namespace } }
  for (const { name: service, endpoints } of descriptions) {
    for (const endpoint of endpoints) {
      const id = `${service}.${endpoint.name}`
      for (const side of ['input', 'output'] as const)
        named[`${id}.${side}`] = embedSchema(endpoint[side], `${id}.${side}`)
      paths[`/${service}/${endpoint.name.replace('.', '/')}`] = {
        ...(isNamed ? { parameters: [header] } : {}),
        ...operationsOf(service, id, endpoint),
      }
    }
  }
  return {
    openapi: '3.1.0',
    info: { title: `Services of ${namespace}`, version },
    servers: [{ url: '/' }],
    // A login is not always needed.
    security: [{}, { login: [] }],
    paths,
    components: {
      schemas: named,
      responses: { Error: { description: 'An error.', content: contentOf('application/json', 'Error') } },
      securitySchemes: { login: { type: 'http', scheme: 'bearer' } },
    },
  }
}

function operationsOf(service: string, id: string, endpoint: EndpointDescription): object {
  const { doc, reads, manyInputs, manyOutputs, input } = endpoint
  const typeOf = (isMany: boolean): string => (isMany ? 'application/jsonl' : 'application/json')
  const common = {
    tags: [service],
    ...(typeof doc === 'string' ? { description: doc } : {}),
    responses: {
      200: {
        description: manyOutputs ? 'The answers, one a line.' : 'The answer.',
        content: contentOf(typeOf(manyOutputs), `${id}.output`),
      },
      default: { $ref: '#/components/responses/Error' },
    },
  }
  const post = { operationId: id, ...common, requestBody: { content: contentOf(typeOf(manyInputs), `${id}.input`) } }
  if (!reads || manyInputs) return { post }
  return { post, get: { operationId: `${id}-get`, ...common, parameters: parametersOf(input, `${id}.input`) } }
}

function contentOf(type: string, name: string): object {
  return { [type]: { schema: { $ref: schemas + name } } }
}

/** Converts the fields of an input to query parameters. */
function parametersOf({ properties, required }: JsonSchema, name: string): readonly object[] {
  return Object.entries(Object(properties) as Record<string, unknown>).map(([field, schema]) => ({
    name: field,
    in: 'query',
    required: Array.isArray(required) && required.includes(field),
    ...((Object(schema) as JsonSchema)['type'] === 'object' ? { style: 'deepObject', explode: true } : {}),
    schema: rewriteRefs(schema, name),
  }))
}

/** Prepares a standalone schema for embedding in the OpenAPI document. */
function embedSchema({ $schema: _dialect, $id: _id, ...schema }: JsonSchema, name: string): unknown {
  return rewriteRefs(schema, name)
}

/** Rewrites local `$ref`s, which were relative to the schema's own root. */
function rewriteRefs(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((one) => rewriteRefs(one, name))
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => {
      const isLocal = key === '$ref' && typeof one === 'string' && /^#(\/|$)/.test(one)
      return [key, isLocal ? schemas + name + one.slice(1) : rewriteRefs(one, name)]
    }),
  )
}
