/** Mails go through a queue, so they outlast a replica that dies and a mail service that is down. */
import { FinalError, createApp } from 'nitrostate/service'
import type { AppOptions, Context, Job, Queue } from 'nitrostate/service'
import type { Logger } from 'pino'
import { settings } from './settings.ts'

type Mail = { readonly to: string; readonly subject: string }
export type Mails = Queue<Mail>

export function openMailer(node: AppOptions['cluster'], log: Logger) {
  const app = createApp({ cluster: node, namespace: 'shop', logger: log })

  async function send({ id, data }: Job<Mail>, { signal }: Context): Promise<void> {
    if (settings.mailUrl === undefined) return log.info(data, 'a mail would be sent')
    // A job can run again after a crash. Its id lets the mail service recognize that.
    const headers = { 'content-type': 'application/json', 'idempotency-key': id }
    const response = await fetch(settings.mailUrl, { method: 'POST', headers, body: JSON.stringify(data), signal })
    const answer = `${response.status} ${await response.text()}`
    if (response.status === 422) throw new FinalError(answer)
    if (!response.ok) throw new Error(answer)
  }

  return {
    start(): Mails {
      const mails = app.queue<Mail>('mails')
      mails.work(send, { concurrency: 4, timeoutMs: 30_000 })
      return mails
    },
    close: () => app.close(),
  }
}
