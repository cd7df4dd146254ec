/** Reads JSON files of settings as editors let people write them: with comments, trailing commas and `$schema`. */
import stripComments from 'strip-json-comments'

/** `parse` reads strict JSON. It gets spaces in place of comments, so its errors keep their positions. */
export function parseJsonSettings(text: string, parse: (json: string) => unknown): unknown {
  const values = parse(stripComments(text.replaceAll(/\r\n?/g, '\n'), { trailingCommas: true }))
  if (typeof values === 'object' && values !== null) Reflect.deleteProperty(values, '$schema')
  return values
}
