/**
 * The way to systemd. Its socket takes datagrams, which Node can't send to a path, so each message is a run of `systemd-notify`. A unit
 * needs `NotifyAccess=all` for that.
 */
import { execFile } from 'node:child_process'
import type { Notify } from '../server/index.ts'
import type { CliContext } from './context.ts'

/** The tool waits 5 s at most until systemd has read the message. */
const toolMs = 10_000

/**
 * Undefined unless systemd asks for messages. Takes the socket's name out of this process's environment, so that no child speaks in its
 * name; hence it must be called after the process has started itself anew.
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
