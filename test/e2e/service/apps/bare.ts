/** An idle Node process: the baseline for measuring the memory of apps. */
setInterval(() => undefined, 60_000)
console.log('ready')
