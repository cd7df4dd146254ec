/** A test app for backpressure: requests an endless stream, and stops reading it. */
import { createApp } from 'nitrostate/service'
import { flood, takeOne } from './drops.ts'

await takeOne(createApp({ name: 'reader' }).client(flood).pour())
