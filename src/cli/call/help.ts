/** Builds the page for `nitrostate call SERVICE ENDPOINT --help` from the endpoint's schemas. */
import type { EndpointDescription } from '../../platform/service/index.ts'
import { escapeText } from '../bytes-text.ts'
import { fieldsOf, isSwitch, shapeOf, type Field, type Shape } from '../../platform/service/codec.ts'

/** `line` is the command line that calls the endpoint. */
export function endpointHelp(
  line: string,
  { doc, input, output, manyInputs, manyOutputs }: EndpointDescription,
): string {
  const shape = shapeOf(input)
  const flags = fieldsOf(shape).map((field) => [flagOf(field), aboutFlag(field)] as const)
  const whole = manyInputs ? 'any number of inputs as JSON, one on each line' : 'the whole input as JSON'
  const answer = fieldsOf(shapeOf(output)).map(
    ({ name, shape }) => [`${name} <${typeOf(shape)}>`, shape.description ?? ''] as const,
  )
  const parts = [
    [`Usage: ${line} [flags]`],
    doc === undefined ? [] : [doc],
    [
      'Flags:',
      ...aligned([
        ...flags,
        ...(shape.isOpen && shape.types.size === 0
          ? [['--<name> <text>', 'any field; the service has no schema'] as const]
          : []),
        ...(shape.names.includes('json') ? [] : [['--json <file>', `${whole}; - is standard input`] as const]),
      ]),
    ],
    answer.length === 0 ? [] : [manyOutputs ? 'Each of many answers:' : 'Answer:', ...aligned(answer)],
  ]
  const texts = parts.filter((part) => part.length > 0).map((part) => part.map(escapeText).join('\n'))
  return `${texts.join('\n\n')}\n`
}

function flagOf({ name, shape }: Field): string {
  if (isSwitch(shape)) return `--${name}`
  return `--${name} <${typeOf(shape.types.has('array') ? shape.item() : shape)}>`
}

function aboutFlag({ shape, isRequired }: Field): string {
  const facts = [
    ...(isRequired ? ['required'] : []),
    ...(shape.types.has('array') ? ['repeat it for a list'] : []),
    ...(shape.defaultValue === undefined ? [] : [`default: ${JSON.stringify(shape.defaultValue)}`]),
  ]
  return [shape.description ?? [], facts.length === 0 ? [] : `(${facts.join('; ')})`].flat().join(' ')
}

function typeOf({ types, choices }: Shape): string {
  if (choices.length > 0) return choices.map(String).join('|')
  return [...types].map((type) => (type === 'object' ? 'json' : type)).join('|') || 'value'
}

function aligned(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = Math.min(40, Math.max(...rows.map(([term]) => term.length)))
  return rows.map(([term, about]) => `  ${term.padEnd(width)}  ${about}`.trimEnd())
}
