/**
 * Writes YAML for Kubernetes. Its parser takes more bare words for numbers and booleans, and more characters for line
 * breaks, than YAML 1.2 and its libraries do. So only texts that are plainly words stay without quotes.
 */

/** Members that are undefined are left out. */
export type YamlValue = string | number | boolean | readonly YamlValue[] | YamlObject

export interface YamlObject {
  readonly [key: string]: YamlValue | Commented | undefined
}

/** A member with a comment on the line above it. */
export class Commented {
  readonly value: number
  readonly comment: string

  constructor(value: number, comment: string) {
    this.value = value
    this.comment = comment
  }
}

export function yamlDocuments(documents: readonly YamlObject[]): string {
  return documents.map((one) => `${linesOf(one).join('\n')}\n`).join('---\n')
}

function linesOf(value: YamlValue): readonly string[] {
  if (typeof value !== 'object') return [scalar(value)]
  if (isList(value)) {
    const lines = value.flatMap((one) => linesOf(one).map((line, at) => `${at === 0 ? '-' : ' '} ${line}`))
    return lines.length === 0 ? ['[]'] : lines
  }
  const lines = Object.entries(value).flatMap(([key, one]) => {
    if (one === undefined) return []
    if (one instanceof Commented) return [`# ${one.comment}`, `${scalar(key)}: ${scalar(one.value)}`]
    if (typeof one !== 'object') return `${scalar(key)}: ${scalar(one)}`
    return [`${scalar(key)}:`, ...linesOf(one).map((line) => `  ${line}`)]
  })
  return lines.length === 0 ? ['{}'] : lines
}

function isList(value: object): value is readonly YamlValue[] {
  return Array.isArray(value)
}

function scalar(value: string | number | boolean): string {
  if (typeof value !== 'string') return String(value)
  if (/^[a-z/][\w./-]*$/i.test(value) && !/^(?:y|n|yes|no|on|off|true|false|null|e[-\d]+)$/i.test(value)) return value
  return JSON.stringify(value).replaceAll(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
