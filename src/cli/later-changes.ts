/** Notices when a command is given the first file of a continuous backup, which lacks the changes that lie beside it. */
import { readdir } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { NitroError } from '../../base/index.ts'
import { escapeText } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'
import { withHint } from './failure.ts'

/** A restore would lose those changes. Throws `InvalidArgument`. */
export async function refuseWithoutLaterChanges(file: string): Promise<void> {
  if (!(await hasLaterChanges(file))) return
  throw withHint(
    new NitroError('InvalidArgument', `this backup lacks the later changes in ${dirname(file)}/`),
    'restore the result of "nitrostate snapshot merge FOLDER FILE"; to give them up, copy the backup to another folder',
  )
}

/** A revert asks for an earlier state, so the backup alone may be the right one. */
export async function warnOfLaterChanges(context: CliContext, file: string): Promise<void> {
  if (!(await hasLaterChanges(file))) return
  await note(
    context,
    `Warning: this backup lacks the later changes in ${escapeText(dirname(file))}/. ` +
      `To include them, use the result of "${context.invocation} snapshot merge FOLDER FILE" instead.`,
  )
}

async function hasLaterChanges(file: string): Promise<boolean> {
  const chain = /^backup-(.+)\.snap(?:\.age)?$/.exec(basename(file))?.[1]
  if (chain === undefined) return false
  const names = await readdir(dirname(file)).catch(() => [])
  // File 0 only describes the chain.
  return names.some((name) => name.startsWith(`changes-${chain}-`) && !name.includes('-00000000-'))
}
