/**
 * Compatibility check of the CLI: compares commands, flags and allowed flag values in the help of the previous release and of this
 * build. A long flag counts only if the user docs of the release show it.
 */
import { join } from 'node:path'
import { expect, root } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Builds } from './builds.ts'
import { expectIntended } from './differences.ts'
import { moduleWith } from './internals.ts'
import { shownNames } from './user-docs.ts'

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
  const shown = shownNames(builds.released.path)
  report.section('commands and flags')
  await report.check('every one of the release is there', async () => {
    const differences: string[] = []
    let [seen, flags] = [0, 0]
    for (let paths = ['']; paths.length > 0;) {
      const [before, after] = await Promise.all([helps(released, paths), helps(current, paths)])
      const below = new Set<string>()
      for (const [at, path] of paths.entries()) {
        const [was, is] = [before[at], after[at]]
        expect(was !== undefined, `the release has no help for "${path}"`)
        differences.push(...compare(was, is, shown).map((what) => `nitrostate ${path}: ${what}`))
        for (const name of was.commands) below.add(`${path} ${name}`.trim())
        seen++
        flags += was.flags.size
      }
      paths = [...below]
    }
    expectIntended('the command line', differences)
    expect(seen > 110 && flags > 900, `only ${seen} commands and ${flags} flags were found`)
    return `${seen} commands, ${flags} flags`
  })
}

function compare(was: Help, is: Help | undefined, shown: ReadonlySet<string>): string[] {
  if (is === undefined) return ['is gone']
  const differences: string[] = []
  for (const [flag, { takesValue, choices }] of was.flags) {
    if (flag.startsWith('--') && !shown.has(flag)) continue
    const same = is.flags.get(flag)
    if (same === undefined) differences.push(`has no ${flag}`)
    else if (same.takesValue !== takesValue)
      differences.push(`${flag} ${takesValue ? 'takes no value' : 'wants a value'}`)
    else if (same.choices.length > 0)
      differences.push(...choices.filter((one) => !same.choices.includes(one)).map((one) => `${flag} refuses ${one}`))
  }
  const needed = (args: readonly string[]): number => args.filter((arg) => arg.startsWith('<')).length
  if (needed(is.args) > needed(was.args) || is.args.length < was.args.length)
    differences.push(`takes ${is.args.join(' ')} instead of ${was.args.join(' ')}`)
  return differences
}

/** The help of each of these commands. The empty path stands for the program itself. */
async function helps(nodeArgs: readonly string[], paths: readonly string[]): Promise<(Help | undefined)[]> {
  const lines = paths.map((path) => (path === '' ? '--help --all' : `${path} --help`))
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
