/** Texts that are made without knowing how this program is called name its command lines as `nitrostate ...`. */

/** A command line is in quotes or backticks, on an indented line, or follows `: `, `; ` or `&& `. */
const commandLine = /(?<=^ {2}|[`"]|[:;] |&& )nitrostate (?=[a-z-])/gm

/** A name that a message quotes. Users choose names, so nothing within one is a command line. */
const quotedName =
  /(?<=\b(?:key|prefix|document|stream|group|program|method|user|role|value|history of) )"(?:[^"\\\n]|\\.)*"/g

/** A text of the same length in which the quoted names are blanked out. */
export function withoutNames(text: string): string {
  return text.replaceAll(quotedName, (name) => '_'.repeat(name.length))
}

/** Puts what a person types here in place of `nitrostate`. */
export function asTyped(text: string, invocation: string): string {
  const ours = withoutNames(text)
  return text.replaceAll(commandLine, (found, at: number) => (ours.startsWith(found, at) ? `${invocation} ` : found))
}

export function namesCommand(text: string): boolean {
  return withoutNames(text).search(commandLine) >= 0
}
