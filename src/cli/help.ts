/**
 * Lays out the CLI's help pages. The top-level page fits on one screen. Commands are listed without their arguments,
 * and shared options come after a command's own options.
 */
import { type Command, Help } from 'commander'

/** The heading of the options that all commands for a cluster share. */
export const commonOptions = 'Common options:'

const firstSteps = `Usage: nitrostate [options] [command]

Begin here:
  nitrostate dev                           run a cluster on this machine
  nitrostate put greeting hello            write a key
  nitrostate get greeting                  read it
  nitrostate lock nightly -- date          run a command under a lock
  nitrostate new helloworld                write a service
  nitrostate run helloworld                keep it running
  nitrostate helloworld call --name Jane   call it
`

const furtherHelp = `
"nitrostate COMMAND --help" explains a command, or a group such as "member".
"nitrostate help --all" lists all commands, shared options and exit codes.
`

const contract = `
Exit codes:
  0 ok   1 error   2 wrong usage   3 not found   4 lease or lock lost
  5 cluster unavailable   6 the server can't start again with its data directory
  7 no space: a quota is reached, or members are short of disk or memory

Data goes to standard output, all messages go to standard error. Set NO_COLOR=1
for output without colours.
`

/**
 * Applies the layout to a command, and rewords commander's built-in help entries. `wantsAll` (`help --all`) affects
 * only the root.
 */
export function layOutHelp(command: Command, wantsAll: boolean): void {
  command.helpOption('-h, --help', 'print this help')
  if (command.parent === null) {
    command.configureHelp(wantsAll ? wholePage : { formatHelp: firstPage })
    return
  }
  if (command.commands.length > 0) command.helpCommand('help [command]', 'print help for a command')
  command.configureHelp({
    // By default, descriptions are not wrapped at all beside a flag that leaves them fewer than 40 columns.
    minWidthToWrap: 30,
    subcommandTerm: (one) => one.name(),
    groupItems(_unsorted, visible, headingOf) {
      const inOrder = visible.toSorted((a, b) => Number(isCommon(headingOf(a))) - Number(isCommon(headingOf(b))))
      return new Help().groupItems(inOrder, visible, headingOf)
    },
  })
}

/** The words that lead to a command, such as `member add`. */
export function wordsOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...wordsOf(command.parent), command.name()]
}

function isCommon(heading: string): boolean {
  return heading === commonOptions
}

function byHeading(root: Command, help: Help): [heading: string, commands: Command[]][] {
  const visible = help.visibleCommands(root)
  return [...help.groupItems(visible, visible, (one) => one.helpGroup())]
}

function firstPage(root: Command, help: Help): string {
  const lines = byHeading(root, help).map(
    ([heading, commands]) => `${heading.padEnd(12)}${commands.map((one) => one.name()).join(' ')}\n`,
  )
  return `${firstSteps}\n${lines.join('')}${furtherHelp}`
}

const actionsOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(actionsOf)

/** The layout of `help --all`, which lists every subcommand instead of its group. */
const wholePage: Partial<Help> = {
  formatHelp(root, help) {
    const width = Math.max(
      ...actionsOf(root).map((one) => wordsOf(one).join(' ').length),
      help.longestOptionTermLength(root, help),
    )
    const list = (heading: string, items: readonly (readonly [term: string, text: string])[]): string =>
      [heading, ...items.map(([term, text]) => help.formatItem(term, width, text, help)), ''].join('\n')
    const commands = byHeading(root, help).map(([heading, first]) =>
      list(
        heading,
        first.flatMap(actionsOf).map((one) => [wordsOf(one).join(' '), one.description()]),
      ),
    )
    const options = help.visibleOptions(root).map((one) => [help.optionTerm(one), help.optionDescription(one)] as const)
    const head = [`Usage: ${help.commandUsage(root)}\n`, `${root.description()}\n`]
    return [...head, ...commands, list(commonOptions, options)].join('\n') + contract
  },
}
