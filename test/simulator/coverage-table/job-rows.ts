/** The rows of the simulator's coverage table for scheduled jobs: what became of their due times. */
export const jobRows = [
  'job: ran',
  'job: ran after a takeover',
  'job: due during a long run',
  'job: runner had another schedule',
  'job: handed over at a close',
] as const
