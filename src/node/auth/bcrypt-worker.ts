/** The script of the thread that `bcrypt.ts` starts. */
import { parentPort } from 'node:worker_threads'
import { compareSync } from 'bcryptjs'

parentPort?.on('message', ([password, hash]: readonly [string, string]) => {
  parentPort?.postMessage(compareSync(password, hash))
})
parentPort?.postMessage('ready')
