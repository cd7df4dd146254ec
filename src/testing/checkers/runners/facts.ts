/** What happens on the machines of runners, as the machines themselves know it. */

export type RunnerFact =
  /** The program of a single service. A process that waits for the lock is none. */
  | { readonly kind: 'single began' | 'single ended'; readonly service: string; readonly process: string }
  /** A runner has sent a signal to a process that it has not started. */
  | { readonly kind: 'stranger hit'; readonly machine: string; readonly pid: number }
  /** A runner has begun. `running` of the processes in its records still ran. */
  | { readonly kind: 'runner began'; readonly machine: string; readonly running: number; readonly adopted: number }
