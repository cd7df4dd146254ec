/** The runner's liveness probe, which finds a process that still runs but no longer answers. */
import { pause } from '../../../waiting/index.ts'
import type { HostPorts, InstanceRecord } from './ports.ts'

const intervalMs = 5_000
/** Failures are counted, not timed, so that a pause of the runner itself costs a process at most one. */
const failuresMax = 3
/** How long a process with a liveness path may take to become ready. It is twice what the planner gives a new release. */
export const startupMsMax = 120_000

/** Probes a ready process until the signal aborts or `restart` has been called. Does nothing without a liveness path. */
export async function probeLiveness(
  { machine, scheduler }: HostPorts,
  { port, release: { liveness } }: InstanceRecord,
  signal: AbortSignal,
  restart: (reason: string) => void,
): Promise<void> {
  if (liveness === undefined) return
  for (let failures = 0; failures < failuresMax;) {
    await pause(scheduler, intervalMs, signal)
    if (signal.aborted) return
    failures = (await machine.probes.answering(port, liveness)) === undefined ? failures + 1 : 0
  }
  if (!signal.aborted) restart(`${liveness} has not answered 2xx ${failuresMax} times in a row`)
}
