/** Is loaded into a gateway, and tells its memory after a full collection at each SIGUSR2. */
let told = 0
process.on('SIGUSR2', () => {
  for (let i = 0; i < 2; i++) globalThis.gc?.()
  const { heapUsed, external, rss } = process.memoryUsage()
  process.stderr.write(`memory ${++told}: ${heapUsed + external} ${rss}\n`)
})
