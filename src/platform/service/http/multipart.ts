/** Parses `multipart/form-data` bodies (RFC 7578) of service calls. Only text fields are supported. */
import { BodyDecoder } from './body-text.ts'
import { invalid } from './errors.ts'
import type { Field } from './form-fields.ts'

const partsMax = 1_000

/** The fields of a form. Throws `InvalidArgument`. */
export function partsOf(body: Buffer, boundary: string | undefined): readonly Field[] {
  if (boundary === undefined || boundary === '') throw invalid('the Content-Type of the form names no boundary')
  const mark = Buffer.from(`--${boundary}`, 'latin1')
  const fields: Field[] = []
  let at = body.indexOf(mark)
  for (;;) {
    const isLast = at >= 0 && body[at + mark.length] === 0x2d && body[at + mark.length + 1] === 0x2d
    if (isLast) return fields
    const begin = body.indexOf('\r\n', at) + 2
    const next = begin < 2 ? -1 : body.indexOf(`\r\n--${boundary}`, begin - 2, 'latin1')
    if (at < 0 || next < 0) throw invalid('the form ends within a field, or its boundary is another one')
    if (fields.length === partsMax) throw invalid(`a form has at most ${partsMax} fields`)
    fields.push(partOf(body.subarray(begin, Math.max(begin, next))))
    at = next + 2
  }
}

function partOf(part: Buffer): Field {
  const end = part.indexOf('\r\n\r\n')
  const head = end < 0 ? '' : part.toString('utf8', 0, end)
  const [, disposition = ''] = /^content-disposition:\s*form-data\s*;(.*)$/im.exec(head) ?? []
  const name = parameterOf(disposition, 'name')
  if (name === undefined) throw invalid('a field of the form has no name')
  if (parameterOf(disposition, 'filename') !== undefined) {
    throw invalid(`${name} is a file, and forms are taken with texts only: send the file as the body`, { path: name })
  }
  const [, type = ''] = /^content-type:(.*)$/im.exec(head) ?? []
  const decoder = new BodyDecoder(parameterOf(type, 'charset')?.toLowerCase())
  return [name, decoder.decode(part.subarray(end + 4), true, name)]
}

/** A parameter as browsers write it: in quotes, with quotes and line ends as `%22`, `%0D` and `%0A`. */
function parameterOf(text: string, name: string): string | undefined {
  const found = new RegExp(`(?:^|;)\\s*${name}=(?:"((?:\\\\"|[^"])*)"|([^;\\s]*))`, 'i').exec(text)
  const value = found?.[1] ?? found?.[2]
  return value?.replaceAll('\\"', '"').replaceAll(/%(22|0D|0A)/gi, (escape) => decodeURIComponent(escape))
}
