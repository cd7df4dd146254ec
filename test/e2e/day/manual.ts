/**
 * Extracts commands, expected output and programs from sections of the installed manual, so that the `day` scenario can
 * run them.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'

/** A command or program, and the section of the manual that it comes from. */
export interface Line {
  readonly text: string
  readonly from: string
  /** The output that the manual shows. */
  readonly shown?: string
}

/** The text under one heading, up to the next heading. */
export class Section {
  private readonly from: string
  private readonly blocks: readonly { readonly language: string; readonly code: string }[]
  private readonly prose: string

  /** `place` is a page below `installed`, and its heading after a `#`. */
  constructor(installed: string, place: string) {
    const [page = '', heading] = place.split('#')
    const fenced = /^```(\w*)\n(.*?)^```$/gms
    // Indent comments in code blocks, which would otherwise be taken for headings.
    const text = readFileSync(join(installed, page), 'utf8').replaceAll(fenced, (all) => all.replaceAll('\n#', '\n #'))
    const found = text.split(/^#+ /m).find((part) => part.startsWith(`${heading}\n`))
    expect(found !== undefined, `the manual has no ${place}`)
    this.from = place
    this.blocks = [...found.matchAll(fenced)].map(([, language = '', code = '']) => ({ language, code }))
    this.prose = found.replaceAll(fenced, '').replaceAll('\n', ' ')
  }

  /** All commands in blocks, in their order. */
  get commands(): readonly Line[] {
    const found = this.blocks.flatMap(({ language, code }) => (language === '' ? commandsOf(code) : []))
    return found.map((line) => ({ ...line, from: this.from }))
  }

  /** The first command that has these words: in a block, or else in backquotes. */
  line(words: string): Line {
    const inProse = [...this.prose.matchAll(/`([^`]+)`/g)].map(([, text = '']) => ({ text }))
    const found = [...this.commands, ...inProse].find(({ text }) => text.includes(words))
    expect(found !== undefined, `${this.from} has no line with "${words}"`)
    return { ...found, from: this.from }
  }

  /** The first program that contains these words. Its expected output is in the comments after `console.log`. */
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

/** Patterns of output that varies between runs: invites, hashes, times, sizes and log positions. */
const varying: readonly (readonly [RegExp, string])[] = [
  [/nsi1\.[\w.-]+/g, 'INVITE'],
  [/\b[\da-f]{64}\b/g, 'HASH'],
  [/\b\d+(?:\.\d+)? (?:s|kB)\b/g, 'AMOUNT'],
  [/\b(revision|token|lease|index|term|records|bytes) \d+/g, '$1 N'],
  [/(token N) \S+:\d+$/gm, '$1 HOST:PID'],
  [/^\d+ (put|delete) /gm, 'N $1 '],
]

/** Whether `printed` contains the manual's lines consecutively, ignoring column widths. */
export function isAsShown(printed: string, shown: string): boolean {
  const even = (text: string): string => text.replaceAll(/ +/g, ' ').replaceAll(/^ | $/gm, '').trim()
  const plain = (text: string): string => varying.reduce((rest, [one, as]) => rest.replaceAll(one, as), even(text))
  return `\n${plain(printed)}\n`.includes(`\n${plain(shown)}\n`)
}
