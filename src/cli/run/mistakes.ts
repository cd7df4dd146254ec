/** Explains common mistakes in the command line of `run`, such as the flags of Docker and Kubernetes. */

const portHint = 'the runner chooses the port: listen on that of the variable PORT, and call through the gateway'

/** By the flags of other tools, without their dashes. */
const flagHints: ReadonlyMap<string, string> = new Map([
  ['env-file', 'set each variable with --env NAME=value, or list them in "env" of nitrostate.json'],
  ['e', 'set a variable with --env NAME=value'],
  ['replicas', 'set their number with --instances'],
  ['port', portHint],
  ['p', portHint],
])

/** Returns a hint for each flag of another tool. The words after `--` belong to the service's command. */
export function runFlagHints(args: readonly string[]): readonly string[] {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args
  return [...new Set(own.flatMap((word) => flagHints.get(/^--?([^=]+)/.exec(word)?.[1] ?? '') ?? []))]
}

/** Says what to do with a word that follows the source. */
export function extraWordRemedy(word: string): string {
  if (/^\w+=/.test(word)) return 'repeat the flag for each pair, as in --env A=1 --env B=2'
  if (/^(?:true|false)$/.test(word)) return 'a flag such as --sticky takes no value, and --no-sticky turns it off'
  return 'a command goes after --, a name after --name'
}
