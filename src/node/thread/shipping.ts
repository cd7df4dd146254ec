/** Lets the node's thread call `backup.ship`, `backup.fetch` and `backup.list`, which stay on the application's thread. */
import { present } from '../../../base/index.ts'
import { onAbort } from '../../waiting/index.ts'
import type { BackupOptions } from '../backups/options.ts'
import type { ApplicationEnd, NodeEnd, WorkerData } from './protocol.ts'

export function delegatingShipping(channel: NodeEnd, { options, forwards }: WorkerData): BackupOptions | undefined {
  if (options.backup === undefined || !(forwards.ship || forwards.fetch || forwards.list)) return options.backup
  const abortable = <T>(call: Promise<T>, path: string, signal: AbortSignal): Promise<T> =>
    call.finally(onAbort(signal, () => channel.send('abortShipping', path)))
  return {
    ...options.backup,
    ...(forwards.ship && { ship: (file, signal) => abortable(channel.call('ship', file), file, signal) }),
    ...(forwards.fetch && { fetch: (to, signal, names) => abortable(channel.call('fetch', to, names), to, signal) }),
    ...(forwards.list && { list: (signal) => abortable(channel.call('list'), '', signal) }),
  }
}

export function serveShipping(channel: ApplicationEnd, backup: BackupOptions | undefined): void {
  const running = new Map<string, AbortController>()
  const run = async <T>(path: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> => {
    const stopping = new AbortController()
    running.set(path, stopping)
    try {
      return await work(stopping.signal)
    } finally {
      running.delete(path)
    }
  }
  channel.handle({
    ship: (file) => run(file, async (signal) => void (await backup?.ship?.(file, signal))),
    fetch: (folder, names) => run(folder, async (signal) => void (await backup?.fetch?.(folder, signal, names))),
    list: () => run('', present(backup?.list, 'the function list')),
    abortShipping: (path) => running.get(path)?.abort(),
  })
}
