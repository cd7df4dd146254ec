/** Lets the node's thread call `backup.ship`, which stays on the application's thread. */
import { onAbort } from '../../waiting/index.ts'
import type { BackupOptions } from '../backups/options.ts'
import type { ApplicationEnd, NodeEnd } from './protocol.ts'

export function delegatingShipping(channel: NodeEnd): BackupOptions['ship'] {
  return (file, signal) =>
    channel.call('ship', file).finally(onAbort(signal, () => channel.send('abortShipping', file)))
}

export function serveShipping(channel: ApplicationEnd, backup: BackupOptions | undefined): void {
  const running = new Map<string, AbortController>()
  channel.handle({
    async ship(file) {
      const stopping = new AbortController()
      running.set(file, stopping)
      try {
        await backup?.ship?.(file, stopping.signal)
      } finally {
        running.delete(file)
      }
    },
    abortShipping: (file) => running.get(file)?.abort(),
  })
}
