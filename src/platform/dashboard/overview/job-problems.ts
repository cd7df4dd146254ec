/** Finds the scheduled jobs that fail or are overdue, for the dashboard's Overview page. */
import type { JobStatus } from '../../../api/index.ts'
import type { Finding } from './problem.ts'

export function jobProblems(jobs: readonly JobStatus[]): readonly Finding[] {
  const count = jobs.filter(({ failures, isOverdue }) => failures > 0 || isOverdue).length
  if (count === 0) return []
  return [
    {
      id: 'jobs',
      tone: 'warn',
      what: `${count === 1 ? 'A scheduled job is' : `${count} scheduled jobs are`} failing or overdue`,
      follows: 'The work of the last run may not have been done.',
      helps: 'The tab Jobs of the page Data has the errors. Remove the record of a job that is retired.',
      command: ['nitrostate', 'locks', '--jobs'],
    },
  ]
}
