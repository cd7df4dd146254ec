/** The runner's liveness probes, which find a process that still runs but no longer answers. */
import { pause } from '../../../waiting/index.ts'
import { wantedKey } from '../state/keys.ts'
import type { ServiceId } from '../state/model.ts'
import { readWanted } from '../state/values.ts'
import type { HostPorts, InstanceRecord } from './ports.ts'
import type { AppWatch } from './registry.ts'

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

export interface ProbedApp {
  readonly service: ServiceId
  readonly watch: AppWatch
  /** Where this host reaches the app; undefined until it has been ready. */
  address(): string | undefined
  waitsForLock(): boolean
  setHung(isHung: boolean): void
  restart(reason: string): void
}

/**
 * Probes an app from its start until the signal aborts. The app hangs if its registration has lapsed and its port is
 * silent. Neither is enough alone: an outage of the cluster ends registrations, and a firewall can hide a port.
 */
export async function probeApp(ports: HostPorts, app: ProbedApp, signal: AbortSignal): Promise<void> {
  const hasLapsed = (): boolean => app.watch.entries()?.length === 0
  for (let failures = 0; ;) {
    await pause(ports.scheduler, intervalMs, signal)
    if (signal.aborted) return
    const address = app.address()
    const isStuck =
      hasLapsed() && !(address === undefined ? app.waitsForLock() : await ports.machine.probes.responds(address))
    if (address !== undefined && !signal.aborted) app.setHung(isStuck)
    failures = isStuck && (await restartsHung(ports, app.service, signal)) ? failures + 1 : 0
    if (signal.aborted) return
    if (address !== undefined && failures >= failuresMax) return app.restart('the app still hangs')
    if (failures * intervalMs >= startupMsMax) return app.restart(`no app has registered in ${startupMsMax / 1_000} s`)
  }
}

/** Asks the cluster each time, so that nothing is restarted during an outage. */
async function restartsHung({ client }: HostPorts, service: ServiceId, signal: AbortSignal): Promise<boolean> {
  try {
    const entry = await client.store.get(wantedKey(service), { signal, timeoutMs: intervalMs })
    return entry !== undefined && readWanted(entry.value).restartHung === true
  } catch {
    return false
  }
}
