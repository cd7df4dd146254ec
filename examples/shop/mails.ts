/** Mails go through a queue, so they outlast a replica that dies and a mail service that is down. */
import { FinalError } from 'nitrostate'
import type { Context, Job, Node, Queue } from 'nitrostate'
import type { Logger } from 'pino'
import { settings } from './settings.ts'

type Mail = { readonly to: string; readonly subject: string }
export type Mails = Queue<Mail>

export function startMails(node: Pick<Node, 'queue'>, log: Logger): Mails {
  async function send({ id, data }: Job<Mail>, { signal }: Context): Promise<void> {
    if (settings.mailUrl === undefined) return log.info(data, 'a mail would be sent')
    // A job can run again after a crash. Its id lets the mail service recognize that.
    const headers = { 'content-type': 'application/json', 'idempotency-key': id }
    const response = await fetch(settings.mailUrl, { method: 'POST', headers, body: JSON.stringify(data), signal })
    const answer = `${response.status} ${await response.text()}`
    if (response.status === 422) throw new FinalError(answer)
    if (!response.ok) throw new Error(answer)
  }

  const mails = node.queue<Mail>('shop/mails')
  mails.work(send, { concurrency: 4, timeoutMs: 30_000 })
  return mails
}
