/**
 * Rewrites the `nitrostate ...` commands suggested in error messages and hints to match how the user ran the CLI, for
 * example `npx nitrostate ...`.
 */

/** A command line is in quotes or backticks, on an indented line, or follows `: `, `; ` or `&& `. */
const commandLine = /(?<=^ {2}|[`"]|[:;] |&& )nitrostate (?=[a-z-])/gm

/** A name that a message quotes. Users choose names, so nothing within one is a command line. */
const quotedName =
  /(?<=\b(?:key|prefix|document|stream|group|program|method|user|role|value|history of) )"(?:[^"\\\n]|\\.)*"/g

/** A text of the same length in which the quoted names are blanked out. */
export function withoutNames(text: string): string {
  return text.replaceAll(quotedName, (name) => '_'.repeat(name.length))
}

/** Replaces `nitrostate` in suggested commands with `invocation`. */
export function asTyped(text: string, invocation: string): string {
  const ours = withoutNames(text)
  return text.replaceAll(commandLine, (found, at: number) => (ours.startsWith(found, at) ? `${invocation} ` : found))
}

export function namesCommand(text: string): boolean {
  return withoutNames(text).search(commandLine) >= 0
}
