/** The `worker` template of `nitrostate new`: a background program without endpoints or dependencies. */
import type { Project, Template } from './template.ts'

const typed = `\
/** Does one round after the other, with a pause between them, until the signal aborts. */
export async function work(round: (count: number) => unknown, pauseMs: number, signal: AbortSignal): Promise<void>`

const documented = `\
/**
 * Does one round after the other, with a pause between them, until the signal aborts.
 * @param {(count: number) => unknown} round
 * @param {number} pauseMs
 * @param {AbortSignal} signal
 */
export async function work(round, pauseMs, signal)`

const worker = ({ language }: Project): string => `\
import { setTimeout } from 'node:timers/promises'

${language === 'ts' ? typed : documented} {
  for (let count = 1; !signal.aborted; count++) {
    await round(count)
    await setTimeout(pauseMs, undefined, { signal }).catch(() => {})
  }
}
`

const main = ({ name, language }: Project): string => `\
import { work } from './worker.${language}'

// The current round is finished before the program ends.
const ending = new AbortController()
process.once('SIGTERM', () => ending.abort())

// "nitrostate logs ${name}" shows what is printed. If a round throws, the runner starts the program again.
await work((count) => console.log(\`round \${count}\`), 10_000, ending.signal)
`

const test = ({ language }: Project): string => `\
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { work } from './worker.${language}'

test('works until it is told to end', async () => {
  const ending = new AbortController()
  let rounds = 0
  await work(() => ++rounds === 3 && ending.abort(), 1, ending.signal)
  assert.equal(rounds, 3)
})
`

export const workerTemplate: Template = {
  settings: { kind: 'worker' },
  sources: (project) => ({
    [`src/main.${project.language}`]: main(project),
    [`src/worker.${project.language}`]: worker(project),
    [`src/worker.test.${project.language}`]: test(project),
  }),
  next: (name) => `logs ${name}`,
}
