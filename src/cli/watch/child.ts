/** Runs the child command of `nitrostate watch` once for each event. */
import type { WatchEvent } from '../../api/index.ts'
import { bytesMember } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { ExitWith } from '../exit-codes.ts'

/** Runs the command for one event, and resolves when it has ended. Throws `ExitWith` with the command's exit code if it failed. */
export type EventRun = (revision: number, event: WatchEvent) => Promise<void>

/** Checks before the first event, which may come much later, that the command can be run. Throws `ExitWith` as that event would. */
export async function checkRunnable(context: CliContext, words: readonly string[], keepGoing: boolean): Promise<void> {
  const obstacle = words[0] === undefined ? undefined : context.obstacleOf(words[0])
  if (obstacle === undefined) return
  await note(context, `error: ${obstacle.reason}`)
  if (!keepGoing) throw new ExitWith(obstacle.exitCode)
}

/** Makes the function that runs `words` for an event; undefined if `words` is empty. */
export function childOf(
  context: CliContext,
  words: readonly string[],
  endpoints: readonly string[],
  keepGoing: boolean,
): EventRun | undefined {
  const [command, ...args] = words
  if (command === undefined) return undefined
  return async (revision, event) => {
    const code = await context.runChild({
      command,
      args,
      environment: { ...environmentOf(revision, event), NITROSTATE_ENDPOINTS: endpoints.join(',') },
      input: event.entry?.value ?? new Uint8Array(),
    })
    if (code === 0) return
    await note(context, `${command}: exit code ${code} at revision ${revision}`)
    if (!keepGoing) throw new ExitWith(code)
  }
}

function environmentOf(revision: number, { type, key, entry }: WatchEvent): Record<string, string> {
  const keyText = Object.entries(bytesMember('key', key)).map(([name, text]) => [
    `NITROSTATE_${name.toUpperCase()}`,
    text,
  ])
  return {
    ...(Object.fromEntries(keyText) as Record<string, string>),
    NITROSTATE_EVENT: type,
    NITROSTATE_REVISION: String(revision),
    NITROSTATE_VERSION: String(entry?.version ?? 0),
    NITROSTATE_LEASE: String(entry?.lease ?? 0),
  }
}
