/** The events that simulated machines report to the checkers of the runner (the process supervisor). */

export type RunnerFact =
  /**
   * The program of a single (singleton) service starts or ends. A process that only waits for the lock does not count.
   */
  | { readonly kind: 'single began' | 'single ended'; readonly service: string; readonly process: string }
  /** A runner has sent a signal to a process that it has not started. */
  | { readonly kind: 'stranger hit'; readonly machine: string; readonly pid: number }
  /** A runner has started. `running` is the number of processes in its records that were still alive. */
  | { readonly kind: 'runner began'; readonly machine: string; readonly running: number; readonly adopted: number }
