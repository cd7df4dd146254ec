/** Runs three replicas of the shop behind one port, and replaces one that ends. In production, your platform does this. */
import cluster from 'node:cluster'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const { DISCOVER = '127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413', DATA_DIR = 'data/shop' } = process.env
const settings = { DISCOVER, DATA_DIR, JOIN_SECRET: secret('join-secret'), COOKIE_SECRET: secret('cookie-secret') }
let isStopping = false

function secret(name: string): string {
  const path = join(DATA_DIR, name)
  mkdirSync(DATA_DIR, { recursive: true })
  if (!existsSync(path)) writeFileSync(path, randomBytes(32).toString('hex'), { mode: 0o600 })
  return readFileSync(path, 'utf8')
}

function startReplica(): void {
  const replica = cluster.fork({ ...settings, ...process.env })
  let hasServed = false
  replica.once('listening', ({ port }) => {
    hasServed = true
    console.log(`Process ${replica.process.pid} serves http://localhost:${port}`)
  })
  replica.once('exit', () => {
    if (isStopping) return
    if (hasServed) return startReplica()
    process.exitCode = 1
    stop()
  })
}

function stop(): void {
  isStopping = true
  for (const replica of Object.values(cluster.workers ?? {})) replica?.process.kill()
}

cluster.setupPrimary({ exec: join(import.meta.dirname, 'replica.ts') })
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, stop)
for (let count = 0; count < 3; count++) startReplica()
