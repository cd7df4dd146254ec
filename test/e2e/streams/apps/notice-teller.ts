/**
 * A test app that broadcasts numbers, ten at a time, and prints how many were delivered and failed. The argument is the
 * count.
 */
import { createApp } from 'nitrostate/service'

const count = Number(process.argv[2])
const app = createApp()
const sum = { delivered: 0, failed: 0 }
let next = 0

async function tell(): Promise<void> {
  while (next < count) {
    const { delivered, failed } = await app.broadcast('notices', next++)
    sum.delivered += delivered
    sum.failed += failed
  }
}

await Promise.all(Array.from({ length: 10 }, tell))
console.log(JSON.stringify(sum))
await app.close()
