/** A private folder in `TMPDIR` that does not outlive this process. */
import { spawn } from 'node:child_process'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { diskError } from './disk-error.ts'
import { nodeFiles } from './node-files.ts'

export interface TemporaryFolder {
  readonly path: string
  remove(): Promise<void>
}

/**
 * A shell removes the folder when its input ends, which happens however this process ends. A signal handler would miss
 * SIGKILL, and would keep Ctrl-C from ending an endless call of a program. Without a shell, only `remove` removes the folder.
 */
export async function temporaryFolder(prefix: string): Promise<TemporaryFolder> {
  const path = await mkdtemp(resolve(tmpdir(), prefix)).catch((error: unknown) => {
    throw diskError(error, 'make a folder in', tmpdir())
  })
  const shell = spawn('/bin/sh', ['-c', 'read -r line; rm -rf "$1"', 'sh', path], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  shell.on('error', () => undefined)
  return { path, remove: () => nodeFiles.remove(path).finally(() => shell.kill()) }
}
