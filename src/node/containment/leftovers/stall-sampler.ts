/**
 * Runs a function in the middle of whatever keeps the event loop of this thread from turning. A second thread notices that
 * its message stays unanswered, and then calls the function through the inspector within the process.
 *
 * An evaluation by the inspector swallows a termination that arrives meanwhile. So there are no samples while a method
 * runs, and a worker thread that exits within a sample is terminated once more.
 */
import { Worker, threadId } from 'node:worker_threads'

/** A sample stands for at least this much time. */
export const sampleMs = 25

const slots = { isAsked: 0, isPaused: 1, isSampling: 2, isExiting: 3 }
/** Shorter stalls are common, and are sampled only if the process grows. */
const quietMs = 500
const quietBytes = 32 << 20
const globalName = 'nitrostate sampler '

/** The script is a text, so that it needs no loader and survives an application's bundler. */
const script = `
const { parentPort, threadId, workerData } = process.getBuiltinModule('node:worker_threads')
const { shared, slots, sampleMs, quietMs, quietBytes, globalName, parentId } = workerData
const expression = 'globalThis[Symbol.for("' + globalName + threadId + '")]()'
let stall

function send(method, params, delivered) {
  const session = new (process.getBuiltinModule('node:inspector').Session)()
  session.connectToMainThread()
  if (parentId === 0) {
    session.post(method, params)
    return session.disconnect()
  }
  const message = JSON.stringify({ id: 1, method, params })
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    if (!workerInfo.title.startsWith('[worker ' + parentId + ']')) return
    session.post('NodeWorker.sendMessageToWorker', { sessionId, message }, () => {
      session.disconnect()
      delivered?.()
    })
  })
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false })
}

function hasGrown() {
  try {
    const rss = process.memoryUsage.rss()
    stall.leastRss = Math.min(stall.leastRss, rss)
    return rss - stall.leastRss > quietBytes
  } catch {
    return false
  }
}

setInterval(() => {
  if (Atomics.load(shared, slots.isExiting) === 1)
    return send('Runtime.terminateExecution', {}, () => Atomics.notify(shared, slots.isExiting))
  if (Atomics.exchange(shared, slots.isAsked, 1) === 0) {
    stall = { ms: 0, leastRss: Infinity }
    return parentPort.postMessage(null)
  }
  if (Atomics.load(shared, slots.isPaused) === 1) return
  stall.ms += sampleMs
  if (stall.ms < quietMs && !hasGrown()) return
  if (Atomics.exchange(shared, slots.isSampling, 1) === 0) send('Runtime.evaluate', { expression })
}, sampleMs)
`

export class StallSampler {
  private readonly shared = new Int32Array(new SharedArrayBuffer(4 * Object.keys(slots).length))

  /** Starts the thread, which does not keep the process alive. `turned` is called when there is no stall. */
  constructor(sample: () => void, turned: () => void, failed: (error: unknown) => void) {
    const { shared } = this
    const workerData = { shared, slots, sampleMs, quietMs, quietBytes, globalName, parentId: threadId }
    const worker = new Worker(script, { name: 'nitrostate sampler', eval: true, execArgv: [], env: {}, workerData })
    Object.defineProperty(globalThis, Symbol.for(globalName + worker.threadId), {
      value: (): void => {
        try {
          sample()
        } finally {
          Atomics.store(shared, slots.isSampling, 0)
        }
      },
    })
    worker.on('error', failed)
    worker.on('message', () => {
      turned()
      Atomics.store(shared, slots.isSampling, 0)
      Atomics.store(shared, slots.isAsked, 0)
    })
    worker.unref()
  }

  setPaused(isPaused: boolean): void {
    this.shared[slots.isPaused] = Number(isPaused)
  }

  /** Ends the process, or this worker thread, from within a sample. */
  exit(code: number): void {
    if (threadId !== 0) {
      // The inspector no longer reaches a worker that has begun to exit, so the termination is queued first.
      Atomics.store(this.shared, slots.isExiting, 1)
      Atomics.wait(this.shared, slots.isExiting, 1)
    }
    process.exit(code)
  }
}
