/** Texts that are made without knowing how this program is called name its command lines as `nitrostate ...`. */

/** A command line is in quotes or backticks, on an indented line, or follows `: `, `; ` or `&& `. The name of a key or document is none. */
const commandLine = /(?<=^ {2}|`|[:;] |&& |(?<!(?:key|document|value|history of) )")nitrostate (?=[a-z-])/gm

/** Puts what a person types here in place of `nitrostate`. */
export function asTyped(text: string, invocation: string): string {
  return text.replaceAll(commandLine, () => `${invocation} `)
}

export function namesCommand(text: string): boolean {
  return text.search(commandLine) >= 0
}
