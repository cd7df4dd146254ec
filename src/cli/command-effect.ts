/** Lets each command declare whether it changes something, which decides whether it names its environment first. */
import { Command } from 'commander'

/**
 * What a command does to the cluster of the environment in use.
 *
 * - `changes`: it changes something. The environment is named before the action runs.
 * - `may change`: its action first looks at the arguments, and calls `announce` if it is going to change something.
 * - `reads`: it changes nothing there, though it may write elsewhere.
 * - `standalone`: it does not log in through the shared options. It works on files, or makes connections of its own.
 */
export type Effect = 'changes' | 'may change' | 'reads' | 'standalone'

const effects = new WeakMap<Command, Effect>()

/** Makes a command that has an action. A group of commands is a plain `Command`. */
export function declareCommand(name: string, effect: Effect): Command {
  const command = new Command(name)
  effects.set(command, effect)
  return command
}

/** Undefined if the command was not made by {@link declareCommand}. */
export function effectOf(command: Command): Effect | undefined {
  return effects.get(command)
}
