/**
 * A test app that subscribes to broadcasts, in the queue that its optional argument names. It prints the received
 * numbers when it exits.
 */
import { createApp } from 'nitrostate/service'

const taken: number[] = []
await createApp({ name: 'taker', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
  .subscribe('notices', (number: number) => taken.push(number), { queue: process.argv[2] })
  .run()
console.log(JSON.stringify(taken))
