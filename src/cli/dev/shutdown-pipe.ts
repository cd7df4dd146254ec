/**
 * A named pipe that stays open as long as `nitrostate dev` runs. A server that the user restarts by hand takes the pipe
 * as its standard input, so it stops with the cluster like the other servers.
 */
import { execFile } from 'node:child_process'
import { open, rm } from 'node:fs/promises'
import { promisify } from 'node:util'

/** An open pipe. */
export interface ShutdownPipe {
  readonly path: string
  /** Closes the pipe, which ends the servers that read from it. */
  close(): Promise<void>
}

/** Makes the pipe, and first removes an old pipe at this path. Undefined if the system has no named pipes. */
export async function openShutdownPipe(path: string): Promise<ShutdownPipe | undefined> {
  try {
    await rm(path, { force: true })
    await promisify(execFile)('mkfifo', [path])
    // Opened for reading and writing: without a reader the open would wait, and without a writer the readers would end.
    const handle = await open(path, 'r+')
    return {
      path,
      async close() {
        await rm(path, { force: true })
        await handle.close()
      },
    }
  } catch {
    return undefined
  }
}
