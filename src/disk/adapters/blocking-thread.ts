/**
 * A worker thread that makes blocking calls one after the other, without libuv's pool. It keeps no file open between two
 * calls, because Node closes the descriptors that a thread has opened when the thread ends.
 */
import type { Worker } from 'node:worker_threads'
import { isBytes } from '../../../base/index.ts'

/** The script is a text, because loading a file needs the pool, and so that it survives an application's bundler. */
const script = `
const { parentPort } = process.getBuiltinModule('node:worker_threads')
const fs = process.getBuiltinModule('node:fs')

function withFile(path, flags, use) {
  const descriptor = fs.openSync(path, flags, 0o600)
  try {
    return use(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

function fill(descriptor, offset, room) {
  let done = 0
  while (done < room.length) {
    const count = fs.readSync(descriptor, room, done, room.length - done, offset + done)
    done += count
    if (count === 0 || offset + done >= fs.fstatSync(descriptor).size) break
  }
  return room.subarray(0, done)
}

const calls = {
  scrypt: (...args) => process.getBuiltinModule('node:crypto').scryptSync(...args),
  openAndClose: (path, flags) => withFile(path, flags, () => {}),
  syncDirectory: (path) => process.platform === 'win32' || withFile(path, 'r', fs.fsyncSync),
  read: (descriptor, offset, length) => fill(descriptor, offset, new Uint8Array(length)),
  write(descriptor, offset, data) {
    for (let done = 0; done < data.length; ) done += fs.writeSync(descriptor, data, done, data.length - done, offset + done)
  },
  readAligned(path, offset, length, alignmentBytes, allocationBytes) {
    const memory = new Uint8Array(length + alignmentBytes)
    for (let shift = alignmentBytes; ; shift -= allocationBytes) {
      const flags = fs.constants.O_RDONLY | (shift > 0 ? fs.constants.O_DIRECT : 0)
      try {
        return withFile(path, flags, (descriptor) => fill(descriptor, offset, memory.subarray(shift, shift + length)))
      } catch (error) {
        if (error.code !== 'EINVAL' || shift === 0) throw error
      }
    }
  },
}

parentPort.on('message', ([name, ...args]) => {
  try {
    parentPort.postMessage({ value: (calls[name] ?? fs[name])(...args) })
  } catch ({ message, code }) {
    parentPort.postMessage({ error: { message, code } })
  }
})
parentPort.postMessage({})
`

/** A call of the script, or a blocking function of node:fs. */
export type CallName =
  | ('scrypt' | 'openAndClose' | 'syncDirectory' | 'read' | 'write' | 'readAligned')
  | Extract<keyof typeof import('node:fs'), `${string}Sync`>

interface Reply {
  readonly value?: unknown
  readonly error?: { readonly message: string; readonly code?: string }
}

export class BlockingThread {
  private readonly worker: Worker
  private readonly waiting: ((reply: Reply) => void)[] = []
  private failure: Error | undefined

  /** Rejects if no thread can be started, as under Node's permission model or without descriptors. */
  static async start(replied?: () => void): Promise<BlockingThread> {
    const thread = new BlockingThread()
    if (replied !== undefined) thread.worker.on('message', replied)
    await thread.nextReply()
    return thread
  }

  private constructor() {
    const threads = process.getBuiltinModule('node:worker_threads')
    this.worker = new threads.Worker(script, { name: 'nitrostate blocking calls', eval: true, execArgv: [], env: {} })
    this.worker.on('message', (reply: Reply) => {
      this.waiting.shift()?.(reply)
      if (this.waiting.length === 0) this.worker.unref()
    })
    this.worker.on('error', (error: Error) => (this.failure = error))
    this.worker.on('exit', () => {
      const { message } = (this.failure ??= new Error('the thread for blocking calls has ended'))
      for (const settle of this.waiting.splice(0)) settle({ error: { message } })
    })
  }

  /** Rejects with the system's error. */
  call<T = void>(name: CallName, ...args: readonly unknown[]): Promise<T> {
    if (this.failure !== undefined) return Promise.reject(this.failure)
    // A message would carry the whole buffer of which the bytes are a view.
    const copies = args.map((one) => (isBytes(one) ? new Uint8Array(one) : one))
    const buffers = copies.filter(isBytes).map(({ buffer }) => buffer as ArrayBuffer)
    this.worker.postMessage([name, ...copies], buffers)
    return this.nextReply() as Promise<T>
  }

  stop(): void {
    void this.worker.terminate()
  }

  private async nextReply(): Promise<unknown> {
    this.worker.ref()
    const { error, value } = await new Promise<Reply>((resolve) => this.waiting.push(resolve))
    if (error !== undefined) throw Object.assign(new Error(error.message), error)
    return value
  }
}
