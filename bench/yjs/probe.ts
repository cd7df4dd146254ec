/**
 * Preloaded into the processes that the Yjs benchmark and the scenario `soak` measure. On each SIGUSR2 it runs a full
 * garbage collection and prints the process's memory.
 */
let reports = 0
process.on('SIGUSR2', () => {
  for (let i = 0; i < 2; i++) globalThis.gc?.()
  const { heapUsed, external, rss } = process.memoryUsage()
  process.stderr.write(`memory ${++reports}: ${heapUsed + external} ${rss}\n`)
})
