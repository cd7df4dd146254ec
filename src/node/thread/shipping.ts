/** Lets the node's thread call `backup.ship` and `backup.fetch`, which stay on the application's thread. */
import { onAbort } from '../../waiting/index.ts'
import type { BackupOptions } from '../backups/options.ts'
import type { ApplicationEnd, NodeEnd, WorkerData } from './protocol.ts'

export function delegatingShipping(channel: NodeEnd, { options, forwards }: WorkerData): BackupOptions | undefined {
  const delegate = (name: 'ship' | 'fetch'): BackupOptions['ship'] => {
    if (!forwards[name]) return options.backup?.[name]
    return (path, signal) =>
      channel.call(name, path).finally(onAbort(signal, () => channel.send('abortShipping', path)))
  }
  if (options.backup === undefined || !(forwards.ship || forwards.fetch)) return options.backup
  return { ...options.backup, ship: delegate('ship'), fetch: delegate('fetch') }
}

export function serveShipping(channel: ApplicationEnd, backup: BackupOptions | undefined): void {
  const running = new Map<string, AbortController>()
  const run = async (name: 'ship' | 'fetch', path: string): Promise<void> => {
    const stopping = new AbortController()
    running.set(path, stopping)
    try {
      await backup?.[name]?.(path, stopping.signal)
    } finally {
      running.delete(path)
    }
  }
  channel.handle({
    ship: (file) => run('ship', file),
    fetch: (folder) => run('fetch', folder),
    abortShipping: (path) => running.get(path)?.abort(),
  })
}
