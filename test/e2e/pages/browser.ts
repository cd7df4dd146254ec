/** Starts a headless Chromium that can only reach this machine, for end-to-end tests. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { atExit } from '../harness/index.ts'

/** The browser resolves only these names, so its background requests reach no other host. */
const resolver = 'MAP evil.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1, EXCLUDE 0.0.0.0'

/** The browser's flags, without its profile and addresses. */
export const browserFlags: readonly string[] = [
  ...['--headless=new', '--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-background-networking'],
  ...['--disable-component-update', '--disable-sync', '--no-pings', '--disable-popup-blocking'],
  `--host-resolver-rules=${resolver}`,
]

/** Opens an address; returns a function that ends the browser. */
export function open(address: string, directory: string): () => void {
  const profile = `--user-data-dir=${join(directory, `browser-${new URL(address).port}-${opened++}`)}`
  const browser = spawn('chromium', [...browserFlags, profile, address], { stdio: 'ignore', detached: true })
  // A failure to start is noticed by the caller that waits for the page.
  browser.once('error', () => undefined)
  return atExit(() => {
    // The browser's own processes are in its group.
    if (browser.pid !== undefined && browser.exitCode === null) process.kill(-browser.pid, 'SIGKILL')
  })
}

let opened = 0
