/**
 * Drives tabs of a headless Chromium over the DevTools protocol for end-to-end tests: presses keys and reads the page.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { atExit, until, within } from '../harness/index.ts'
import { browserFlags } from '../pages/browser.ts'

interface Answer {
  readonly id?: number
  readonly result?: unknown
  readonly error?: { readonly message: string }
  readonly method?: string
  readonly params?: { readonly message?: string }
}

/** A browser with its own profile, which represents one user's device. */
export class Browser {
  private readonly address: string
  private readonly end: () => void

  private constructor(address: string, end: () => void) {
    this.address = address
    this.end = end
  }

  [Symbol.dispose](): void {
    this.end()
  }

  static async start(directory: string, name: string, more: readonly string[] = []): Promise<Browser> {
    const profile = join(directory, name)
    const flags = [...browserFlags, ...more, `--user-data-dir=${profile}`, '--remote-debugging-port=0', 'about:blank']
    const browser = spawn('chromium', flags, { stdio: 'ignore', detached: true })
    browser.once('error', () => undefined)
    const end = atExit(() => {
      if (browser.pid !== undefined && browser.exitCode === null) process.kill(-browser.pid, 'SIGKILL')
    })
    // Chromium writes the port that it has chosen into this file.
    const file = join(profile, 'DevToolsActivePort')
    const port = (): string | undefined => (existsSync(file) ? readFileSync(file, 'utf8').split('\n')[0] : undefined)
    await until('the browser to listen', () => port() !== undefined && port() !== '')
    return new Browser(`127.0.0.1:${port()}`, end)
  }

  async open(url: string): Promise<Tab> {
    const asked = await fetch(`http://${this.address}/json/new?${encodeURIComponent(url)}`, { method: 'PUT' })
    const { webSocketDebuggerUrl } = (await asked.json()) as { readonly webSocketDebuggerUrl: string }
    const socket = new WebSocket(webSocketDebuggerUrl)
    await once(socket, 'open')
    const tab = new Tab(socket)
    await tab.ask('Page.enable')
    return tab
  }
}

export class Tab {
  /** The messages of the page's dialogs. Each is closed at once, since an open dialog blocks the page. */
  readonly dialogs: string[] = []
  private readonly socket: WebSocket
  private readonly waiting = new Map<number, (answer: Answer) => void>()
  private asked = 0

  constructor(socket: WebSocket) {
    this.socket = socket
    socket.on('message', (data: Buffer) => {
      const answer = JSON.parse(data.toString()) as Answer
      if (answer.id !== undefined) this.waiting.get(answer.id)?.(answer)
      else if (answer.method === 'Page.javascriptDialogOpening') {
        this.dialogs.push(answer.params?.message ?? '')
        this.ask('Page.handleJavaScriptDialog', { accept: true }).catch(() => undefined)
      }
    })
  }

  async ask(method: string, params: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    const id = ++this.asked
    const answered = new Promise<Answer>((resolve) => void this.waiting.set(id, resolve))
    this.socket.send(JSON.stringify({ id, method, params }))
    const { result, error } = await within(30_000, `the page answers ${method}`, answered)
    this.waiting.delete(id)
    if (error !== undefined) throw new Error(`${method}: ${error.message}`)
    return result
  }

  /** The value of an expression in the page; undefined if it throws, as it may while the page loads. */
  async see(expression: string): Promise<unknown> {
    const found = await this.ask('Runtime.evaluate', { expression, returnByValue: true, awaitPromise: true })
    return (found as { readonly result: { readonly value?: unknown } }).result.value
  }

  async type(text: string): Promise<void> {
    for (const character of text) await this.ask('Input.insertText', { text: character })
  }

  /** Presses a key; `modifiers` is 2 for Ctrl. */
  async press(key: string, windowsVirtualKeyCode: number, modifiers = 0): Promise<void> {
    const event = { key, code: key, windowsVirtualKeyCode, modifiers }
    await this.ask('Input.dispatchKeyEvent', { type: 'rawKeyDown', ...event })
    await this.ask('Input.dispatchKeyEvent', { type: 'keyUp', ...event })
  }

  /** Saves a screenshot as a PNG file. */
  async picture(path: string): Promise<void> {
    const { data } = (await this.ask('Page.captureScreenshot')) as { readonly data: string }
    writeFileSync(path, data, 'base64')
  }
}
