/** Finds the queues that are paused, or whose jobs fail or are not taken, for the dashboard's Overview page. */
import { counted, durationText } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import { commandIn } from '../services/model.ts'
import { patience, reasonText, shownName } from './problem.ts'
import type { Finding, Target } from './problem.ts'
import type { BullmqQueue, NamespacedQueue } from './survey.ts'

export function queueProblems(queues: readonly NamespacedQueue[]): readonly Finding[] {
  const findings: Finding[] = []
  for (const { namespace, name, failed, waiting, running, oldestAgeMs, paused, retried } of queues) {
    const queue = `The queue ${shownName({ namespace, name })}`
    const target = (state?: string, job?: string): Target => ({
      page: 'queues',
      namespace,
      name,
      query: { queue: name, state, job },
    })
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
    } else if (waiting > 0 && running === 0 && oldestAgeMs >= patience.waitMs && retried === undefined) {
      // Beside a retried job, those with its key wait although there are workers.
      findings.push({
        id: `idle queue/${namespace}/${name}`,
        tone: 'warn',
        what: `${queue} runs no job`,
        follows: `It has ${counted(waiting, 'waiting job')}, and the oldest has been due for ${durationText(oldestAgeMs)}.`,
        helps: 'Check that a worker runs, and that it uses the same namespace.',
        target: target(),
      })
    }
    if (retried !== undefined && retried.attempts >= patience.attempts) {
      findings.push({
        id: `failing job/${namespace}/${name}`,
        tone: 'warn',
        what: `${queue} has a job that keeps failing`,
        follows: `It has failed ${counted(retried.attempts, 'time')}. Last failure: ${reasonText(retried.reason ?? 'unknown')}`,
        helps: 'It is tried again by itself. Other delayed jobs may be failing too.',
        target: target('delayed', retried.id),
        command: command('jobs', '--state', 'delayed'),
      })
    }
  }
  return findings
}

export function bullmqProblems(queues: readonly BullmqQueue[]): readonly Finding[] {
  const findings: Finding[] = []
  for (const { name, failed, reason, isPaused } of queues) {
    const queue = `The BullMQ queue ${nameText(name.replace(/^bull:/, ''))}`
    if (failed > 0) {
      findings.push({
        id: `failed jobs of BullMQ/${name}`,
        tone: 'warn',
        what: `${queue} has ${counted(failed, 'failed job')}`,
        follows: `A failed job does not run again by itself.${reason ? ` Last failure: ${reasonText(reason)}` : ''}`,
        helps: 'The dashboard has no page for them. Use bull-board, or getFailed() and then retryJobs() or clean().',
      })
    }
    if (isPaused) {
      findings.push({
        id: `paused queue of BullMQ/${name}`,
        tone: 'warn',
        what: `${queue} is paused`,
        follows: 'No worker starts a job.',
        helps: 'When its jobs may run again, use bull-board or resume().',
      })
    }
  }
  return findings
}
