/** The consensus protocol that the option `--consensus` has chosen for the clusters of the running scenario. */
import { NitroError } from '../../../base/index.ts'
import { operator } from '../../support/operator.ts'
import type { CliRun } from './cli.ts'
import { CheckFailed, expect } from './report.ts'

let isChosen = false

/** Must be called before the scenario is loaded. */
export function chooseBft(): void {
  isChosen = true
}

/** Whether the scenario runs with `--consensus bft`. */
export function isBft(): boolean {
  return isChosen
}

/** The flags that found a cluster with this protocol. */
export function consensusArgs(protocol = isChosen ? 'bft' : 'raft'): string[] {
  return protocol === 'bft' ? ['--consensus', 'bft', '--operator', operator] : []
}

/** Checks that a call of the API or a run of the command line is refused with this code and reason. Returns the message. */
export async function expectRefusal(attempt: Promise<unknown>, code: string, reason: RegExp): Promise<string> {
  const text = await attempt.then(
    (result) => {
      if (isFailedRun(result)) return result.err
      throw new CheckFailed(`it was not refused with ${code}`)
    },
    (error: unknown) => (error instanceof NitroError ? `${error.code}: ${error.message}` : Promise.reject(error)),
  )
  const line = text.split('\n').find((one) => one.includes(`${code}: `))
  expect(line !== undefined && reason.test(text), `it was not refused with ${code} and ${reason}:\n${text}`)
  return line
}

function isFailedRun(result: unknown): result is CliRun {
  return typeof result === 'object' && result !== null && 'err' in result && 'code' in result && result.code !== 0
}
