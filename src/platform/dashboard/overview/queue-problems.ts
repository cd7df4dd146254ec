/** Finds the queues that have failed jobs or are paused, for the dashboard's Overview page. */
import { counted } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import { commandIn } from '../services/model.ts'
import { shownName } from './problem.ts'
import type { Finding, Target } from './problem.ts'
import type { BullmqQueue, NamespacedQueue } from './survey.ts'

export function queueProblems(queues: readonly NamespacedQueue[]): readonly Finding[] {
  const findings: Finding[] = []
  for (const { namespace, name, failed, waiting, paused } of queues) {
    const queue = `The queue ${shownName({ namespace, name })}`
    const target = (state?: string): Target => ({ page: 'queues', namespace, name, query: { queue: name, state } })
    const command = (verb: string, ...flags: string[]): Finding['command'] =>
      name.startsWith('-') ? undefined : commandIn(namespace, 'service', 'queue', verb, name, ...flags)
    if (failed > 0) {
      findings.push({
        id: `failed jobs/${namespace}/${name}`,
        tone: 'warn',
        what: `${queue} has ${counted(failed, 'failed job')}`,
        follows: 'A failed job does not run again by itself.',
        helps: 'Each has its reason. Retry or discard them.',
        target: target('failed'),
        command: command('jobs', '--state', 'failed'),
      })
    }
    if (paused) {
      findings.push({
        id: `paused queue/${namespace}/${name}`,
        tone: 'warn',
        what: `${queue} is paused`,
        follows: `It has ${counted(waiting, 'waiting job')}, and no worker starts one.`,
        helps: 'Resume it when its jobs may run again.',
        target: target(),
        command: command('resume'),
      })
    }
  }
  return findings
}

export function bullmqProblems(queues: readonly BullmqQueue[]): readonly Finding[] {
  return queues
    .filter(({ failed }) => failed > 0)
    .map(({ name, failed }) => ({
      id: `failed jobs of BullMQ/${name}`,
      tone: 'warn',
      what: `The BullMQ queue ${nameText(name.replace(/^bull:/, ''))} has ${counted(failed, 'failed job')}`,
      follows: 'A failed job does not run again by itself.',
      helps: 'The dashboard has no page for them. In your program, use getFailed(), and then retryJobs() or clean().',
    }))
}
