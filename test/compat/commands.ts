/**
 * Compatibility check of the CLI: compares commands, flags and allowed flag values in the help of a release and of this
 * build.
 */
import { join } from 'node:path'
import { expect, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { isSince, run } from './builds.ts'
import type { Builds } from './builds.ts'
import { moduleWith } from './internals.ts'

/** The help of one command. */
interface Help {
  readonly flags: ReadonlyMap<string, { readonly takesValue: boolean; readonly choices: readonly string[] }>
  readonly commands: readonly string[]
  /** Arguments as the usage line has them: `<key>`, `[value]`. */
  readonly args: readonly string[]
}

export async function commands(report: Report, builds: Builds): Promise<void> {
  const script = join(root, 'test/compat/helps.mjs')
  const [released, current] = [builds.released, builds.current].map(({ path, main }) => [
    script,
    main,
    moduleWith(path, 'src/cli/system-context.js', 'runInProcess'),
  ])
  // Since 0.2.0, the first page of the help is a summary.
  const isSummary = isSince('0.2.0', builds)
  const [commandsMin, flagsMin] = isSummary ? [110, 900] : [30, 150]
  report.section('commands and flags')
  await report.check('every one of the release is there', async () => {
    let [seen, flags] = [0, 0]
    for (let paths = ['']; paths.length > 0;) {
      const [before, after] = await Promise.all([helps(released, paths, isSummary), helps(current, paths, true)])
      const below = new Set<string>()
      for (const [at, path] of paths.entries()) {
        const [was, is] = [before[at], after[at]]
        expect(was !== undefined, `the release has no help for "${path}"`)
        expect(is !== undefined, `the command "${path}" is gone`)
        compare(path, was, is)
        for (const name of was.commands) below.add(`${path} ${name}`.trim())
        seen++
        flags += was.flags.size
      }
      paths = [...below]
    }
    expect(seen > commandsMin && flags > flagsMin, `only ${seen} commands and ${flags} flags were found`)
    return `${seen} commands, ${flags} flags`
  })
}

function compare(path: string, was: Help, is: Help): void {
  for (const [flag, { takesValue, choices }] of was.flags) {
    const same = is.flags.get(flag)
    expect(same !== undefined, `"${path}" has no ${flag}`)
    expect(same.takesValue === takesValue, `"${path}" ${flag} ${takesValue ? 'takes no value' : 'wants a value'}`)
    const gone = same.choices.length === 0 ? [] : choices.filter((choice) => !same.choices.includes(choice))
    expect(gone.length === 0, `"${path}" ${flag} refuses ${gone.join(', ')}`)
  }
  const needed = (args: readonly string[]): number => args.filter((arg) => arg.startsWith('<')).length
  expect(needed(is.args) <= needed(was.args), `"${path}" wants ${is.args.join(' ')} instead of ${was.args.join(' ')}`)
  expect(is.args.length >= was.args.length, `"${path}" takes ${is.args.join(' ')} instead of ${was.args.join(' ')}`)
}

/** The help of each of these commands. The empty path stands for the program itself. */
async function helps(
  nodeArgs: readonly string[],
  paths: readonly string[],
  isSummary: boolean,
): Promise<(Help | undefined)[]> {
  const first = isSummary ? '--help --all' : '--help'
  const lines = paths.map((path) => (path === '' ? first : `${path} --help`))
  const texts = (await run(process.execPath, [...nodeArgs, ...lines], root)).split('\0')
  return paths.map((path, at) => parse(path, texts[at] ?? ''))
}

/** Returns undefined if the command does not exist, in which case the CLI prints the help of the parent command. */
function parse(path: string, out: string): Help | undefined {
  const usage = /^Usage: nitrostate(.*)$/m.exec(out)?.[1]?.trim() ?? ''
  if (!usage.startsWith(path)) return undefined
  // The lists are followed by prose and examples, which are not indented.
  const [above = ''] = out.split(/^(?:Examples|\S.*step by step):$/m)
  const lists = above.replace(/^(?:Arguments|Settings):\n(?: .*\n)*/gm, '')
  const flags = [...lists.matchAll(/^ {2}(?:(-\w), )?(--[\w-]+)( [<[][^>\]]+[>\]])?([^]*?)(?=^ {0,2}\S|^$)/gm)]
  return {
    flags: new Map(
      flags.flatMap(([, short, long = '', value, text = '']) => {
        const choices = [
          ...(/\(choices: ([^)]*)\)/.exec(text.replaceAll(/\s+/g, ' '))?.[1] ?? '').matchAll(/"([^"]+)"/g),
        ]
        const flag = { takesValue: value !== undefined, choices: choices.map(([, choice = '']) => choice) }
        return [long, ...(short === undefined ? [] : [short])].map((name) => [name, flag] as const)
      }),
    ),
    commands: [...lists.matchAll(/^ {2}([a-z][\w-]*)/gm)]
      .map(([, name = '']) => name)
      .filter((name) => name !== 'help'),
    args: [...usage.matchAll(/[<[](?!options|command\])[^>\]]+[>\]]/g)].map(([arg]) => arg),
  }
}
