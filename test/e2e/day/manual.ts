/** The manual as it is installed: the lines, outputs and programs that stand under its headings. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'

/** Something to type, and where it stands. */
export interface Line {
  readonly text: string
  readonly from: string
  /** What the manual shows as its output. */
  readonly shown?: string
}

/** What stands under one heading, up to the next one. */
export class Section {
  private readonly from: string
  private readonly blocks: readonly { readonly language: string; readonly code: string }[]
  private readonly prose: string

  /** `place` is a page below `installed`, and its heading after a `#`. */
  constructor(installed: string, place: string) {
    const [page = '', heading] = place.split('#')
    const fenced = /^```(\w*)\n(.*?)^```$/gms
    // A comment in a block looks like a heading.
    const text = readFileSync(join(installed, page), 'utf8').replaceAll(fenced, (all) => all.replaceAll('\n#', '\n #'))
    const found = text.split(/^#+ /m).find((part) => part.startsWith(`${heading}\n`))
    expect(found !== undefined, `the manual has no ${place}`)
    this.from = place
    this.blocks = [...found.matchAll(fenced)].map(([, language = '', code = '']) => ({ language, code }))
    this.prose = found.replaceAll(fenced, '').replaceAll('\n', ' ')
  }

  /** The first command that has these words: in a block, or else in backquotes. */
  line(words: string): Line {
    const inBlocks = this.blocks.flatMap(({ language, code }) => (language === '' ? commandsOf(code) : []))
    const inProse = [...this.prose.matchAll(/`([^`]+)`/g)].map(([, text = '']) => ({ text }))
    const found = [...inBlocks, ...inProse].find(({ text }) => text.includes(words))
    expect(found !== undefined, `${this.from} has no line with "${words}"`)
    return { ...found, from: this.from }
  }

  /** The first program that has these words. It shows its output in comments behind `console.log`. */
  program(words: string): Line {
    const found = this.blocks.find(({ language, code }) => /^[jt]s$/.test(language) && code.includes(words))
    expect(found !== undefined, `${this.from} has no program with "${words}"`)
    const shown = [...found.code.matchAll(/^console\.log\(.*\) +\/\/ (.*)$/gm)].map(([, output]) => output)
    return { text: found.code, from: this.from, ...(shown.length > 0 && { shown: shown.join('\n') }) }
  }
}

/** In a block with prompts, the lines without one are output. */
function commandsOf(code: string): Omit<Line, 'from'>[] {
  const joined = code.replaceAll(/ *\\\n */g, ' ').trimEnd()
  const parts = joined.startsWith('$ ') ? joined.split(/^\$ /m) : joined.split('\n')
  return parts.map((part) => {
    const [command = '', ...output] = part.trimEnd().split('\n')
    return { text: command.replace(/ +# .*/, ''), ...(output.length > 0 && { shown: output.join('\n') }) }
  })
}

/** What differs from run to run: invites, hashes, times, sizes, and positions in the log. */
const varying: readonly (readonly [RegExp, string])[] = [
  [/nsi1\.[\w.-]+/g, 'INVITE'],
  [/\b[\da-f]{64}\b/g, 'HASH'],
  [/\b\d+(?:\.\d+)? (?:s|kB)\b/g, 'AMOUNT'],
  [/\b(revision|token|lease|index|term|records|bytes) \d+/g, '$1 N'],
  [/^\d+ (put|delete) /gm, 'N $1 '],
]

/** Whether `printed` has the lines that the manual shows, in a row. The widths of columns are left aside. */
export function isAsShown(printed: string, shown: string): boolean {
  const even = (text: string): string => text.replaceAll(/ +/g, ' ').replaceAll(/^ | $/gm, '').trim()
  const plain = (text: string): string => varying.reduce((rest, [one, as]) => rest.replaceAll(one, as), even(text))
  return `\n${plain(printed)}\n`.includes(`\n${plain(shown)}\n`)
}
