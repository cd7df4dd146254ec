/**
 * Stops the services that are still running after their runner has exited. This needs no cluster, because the records
 * in the runner's directory identify the processes.
 */
import type { Scheduler } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import { graceMsOf, isRunning } from '../host/process-group.ts'
import type { InstanceRecord, Machine } from '../host/ports.ts'

const pollMs = 100

/** Sends SIGTERM, and SIGKILL after `graceMs` or an app's longer drain. Resolves with the instances that ran, when they have ended. */
export async function endServices(
  { id, processes, records }: Machine,
  scheduler: Scheduler,
  graceMs = 15_000,
): Promise<readonly InstanceRecord[]> {
  const ran = records.all().filter(({ mark }) => isRunning(processes, mark))
  const leaders = (): readonly number[] => ran.flatMap(({ mark }) => (isRunning(processes, mark) ? mark.pid : []))
  // Also finds processes that have left their group or have no record.
  const tagged = (): readonly number[] =>
    processes.tagged().flatMap(({ pid, tag }) => (tag.startsWith(`${id}/`) ? pid : []))
  const ended = async (limitMs: number): Promise<void> => {
    for (let ms = 0; ms < limitMs && leaders().length + tagged().length > 0; ms += pollMs)
      await pause(scheduler, pollMs)
  }
  for (const { mark, placed } of ran) processes.askToEnd(mark.pid, placed.single)
  await ended(ran.reduce((ms, record) => graceMsOf(record, ms), graceMs))
  for (const pid of leaders()) processes.killGroup(pid)
  for (const pid of tagged()) processes.kill(pid)
  await ended(graceMs)
  return ran
}
