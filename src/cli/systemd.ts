/**
 * Sends systemd readiness notifications for servers, runners and gateways. Node cannot send datagrams to a Unix socket,
 * so each message runs `systemd-notify`. The unit therefore needs `NotifyAccess=all`.
 */
import { execFile } from 'node:child_process'
import type { Notify } from '../server/index.ts'
import type { CliContext } from './context.ts'

/** The timeout for `systemd-notify`, which itself waits up to 5 s for systemd to read the message. */
const toolMs = 10_000

/**
 * Returns the notifier, or undefined if NOTIFY_SOCKET is not set. Removes that variable from the environment so that
 * children cannot notify on behalf of this process. It must therefore be called after the process has re-executed
 * itself.
 */
export function takeSystemd({ stderr }: CliContext): Notify | undefined {
  const { NOTIFY_SOCKET, PATH } = process.env
  delete process.env['NOTIFY_SOCKET']
  if (NOTIFY_SOCKET === undefined || NOTIFY_SOCKET === '') return undefined
  const send = (lines: readonly string[]): Promise<void> =>
    new Promise((resolve, reject) => {
      execFile('systemd-notify', lines, { env: { NOTIFY_SOCKET, PATH }, timeout: toolMs }, (error, _out, said) => {
        if (error === null) resolve()
        else reject(new Error(said.trim() || error.message))
      })
    })
  let sent = Promise.resolve()
  return (lines) => {
    sent = sent
      .then(() => send(lines))
      .catch((error: Error) => stderr.write(`cannot tell systemd ${lines[0]}: ${error.message}\n`))
    return sent
  }
}
