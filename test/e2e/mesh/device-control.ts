/** Starts the device processes of the `mesh` scenario, sends them commands, and waits for their replies. */
import { Program } from '../documents/program.ts'
import { until } from '../harness/index.ts'
import type { DeviceCommand } from './orders.ts'

export interface Device {
  ask(order: DeviceCommand): Promise<unknown>
}

export const startDevice = (): Program<DeviceCommand> => new Program('mesh-device', {})

/** Repeats a command until every device replies with `expected`. */
export async function waitForReplies(
  devices: readonly Device[],
  order: DeviceCommand,
  expected: unknown,
): Promise<void> {
  let said: unknown[] = []
  const look = async (): Promise<boolean> =>
    (said = await Promise.all(devices.map((one) => one.ask(order)))).every((one) => one === expected)
  await until(`${order[0]} to be ${JSON.stringify(expected)}`, look, { why: () => JSON.stringify(said) })
}

/** Closes each process's mesh or client, and waits until the processes exit by themselves. */
export async function closeAll(devices: readonly Program<DeviceCommand>[]): Promise<string> {
  const sinceMs = performance.now()
  await Promise.all(devices.map((one) => one.ask(['close'])))
  await until('the processes to end', () => devices.every(({ exitCode }) => exitCode === 0))
  return `after ${Math.round(performance.now() - sinceMs)} ms`
}
