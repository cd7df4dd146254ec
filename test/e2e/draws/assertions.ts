/** Commands and assertions that the end-to-end tests of draws (the random beacon) share. */
import { hex } from '../../../base/index.ts'
import { verifyDraw } from '../../../src/draws/index.ts'
import { expect, isBft, nitrostate, until } from '../harness/index.ts'
import type { CliRun, Cluster } from '../harness/index.ts'

/** A draw as the command line prints it in JSON. */
export interface PrintedDraw {
  readonly name: string
  readonly value: string
  readonly proof: string
  readonly key: string
}

/** Runs a command line against the running servers. */
export function runCommand(cluster: Cluster, line: string): Promise<CliRun> {
  return nitrostate([...line.split(' '), '--endpoints', cluster.endpoints(cluster.running).join(',')])
}

/** Runs a command line that must succeed, and returns its output. */
export async function commandOutput(cluster: Cluster, line: string): Promise<string> {
  const { code, out, err } = await runCommand(cluster, line)
  expect(code === 0, `nitrostate ${line}: exit code ${code}\n${err}`)
  return out.trim()
}

/** Makes the key. On BFT that may take several rounds, each with longer deadlines. */
export function firstKey(cluster: Cluster): Promise<string> {
  return commandOutput(cluster, isBft() ? 'draw --key --timeout 2m' : 'draw --key')
}

/**
 * Requests a draw from each running server at once. All must return the same value, which must verify under the key.
 * Resolves with it.
 */
export async function sameOnAll(cluster: Cluster, key: string, name: string): Promise<string> {
  const draws = await Promise.all(cluster.running.map(async (one) => (await cluster.only(one)).draws.draw(name)))
  const values = new Set(draws.map(({ value }) => hex(value)))
  expect(values.size === 1, `${name} has the values ${[...values].join(', ')}`)
  expect(
    draws.every((draw) => verifyDraw(key, name, draw)),
    `${name} does not verify`,
  )
  return [...values].join()
}

/** Waits until all running servers know these holders, and have a share if they are one. */
export async function waitForHolders(cluster: Cluster, holders: readonly string[]): Promise<void> {
  const knows = async (name: string): Promise<boolean> => {
    const { draws } = (await cluster.status(name)) ?? {}
    return draws?.holders.toSorted().join() === holders.toSorted().join() && draws.hasShare === holders.includes(name)
  }
  await until(
    `${holders.join(', ')} hold the key`,
    async () => (await Promise.all(cluster.running.map(knows))).every(Boolean),
    { why: () => cluster.tails(cluster.running) },
  )
}

/** Checks that a draw waits for its deadline, and then ends with `Unavailable` for this reason. */
export async function expectUnavailable(cluster: Cluster, name: string, reason: RegExp): Promise<void> {
  const startedMs = performance.now()
  const { code, out, err } = await runCommand(cluster, `draw ${name} --timeout 2s`)
  expect(code === 5 && out === '' && err.startsWith('error: Unavailable: '), `exit code ${code}\n${out}${err}`)
  expect(reason.test(err), err)
  expect(performance.now() - startedMs >= 1_900, 'it has not waited')
}
