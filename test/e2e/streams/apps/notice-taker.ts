/** Takes notices, by the queue that its argument names if it has one, and prints their numbers when it ends. */
import { createApp } from 'nitrostate/service'

const taken: number[] = []
await createApp({ name: 'taker', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
  .subscribe('notices', (number: number) => taken.push(number), { queue: process.argv[2] })
  .run()
console.log(JSON.stringify(taken))
