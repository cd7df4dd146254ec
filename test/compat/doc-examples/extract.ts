/** Turns the code blocks of a page into files that can be compiled. */

export interface Example {
  /** Its file, such as `docs/coding/queues/2.ts` for the second block of that page. */
  readonly file: string
  readonly code: string
}

const codeBlock = /^ *```(ts|js)\n(.*?)^ *```/gms
const importLine = /^import .*\n/gm
/** The first line of a listing that other listings import. */
const title = /^\/\/ ([\w-]+\.[jt]s)\b(, continued)?/

/** A block that does not import the package continues the last one that does, and gets its variables. */
export function examplesOf(page: string, text: string): Example[] {
  const folder = page.replace(/\.md$/, '')
  const files = new Map<string, string>()
  let program = ''
  for (const [at, [, language, code]] of [...text.matchAll(codeBlock)].entries()) {
    const [, name, isContinued] = title.exec(code) ?? []
    const isProgram = code.includes("from 'nitrostate")
    if (name !== undefined) files.set(name, isContinued ? `${files.get(name)}${code}` : code)
    else files.set(`${at + 1}.${language}`, isProgram ? code : continued(program, code))
    if (isProgram) program = code
  }
  return [...files].map(([name, code]) => ({ file: `${folder}/${name}`, code }))
}

/** The inner scope lets a fragment declare a name again. */
function continued(program: string, fragment: string): string {
  if (/^export /m.test(fragment)) return fragment
  return `${fragment.match(importLine)?.join('') ?? ''}${program}\n;{\n${fragment.replaceAll(importLine, '')}}\n`
}
