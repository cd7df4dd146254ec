/** Warns when a command is given the first file of a continuous backup, which lacks the changes that lie beside it. */
import { readdir } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { escapeText } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'

export async function warnOfLaterChanges(context: CliContext, file: string): Promise<void> {
  const chain = /^backup-(.+)\.snap(?:\.age)?$/.exec(basename(file))?.[1]
  if (chain === undefined) return
  const names = await readdir(dirname(file)).catch(() => [])
  // File 0 only describes the chain.
  if (!names.some((name) => name.startsWith(`changes-${chain}-`) && !name.includes('-00000000-'))) return
  await note(
    context,
    `Warning: this backup lacks the later changes in ${escapeText(dirname(file))}/. ` +
      `To include them, use the result of "${context.invocation} snapshot merge FOLDER FILE" instead.`,
  )
}
