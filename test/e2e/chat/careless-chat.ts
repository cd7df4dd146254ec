/** Four processes of `careless-server.ts`, each with a page that keeps talking. The last is a client of the other three. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { type Socket, io } from 'socket.io-client'
import { TestProcess, expect, freePorts, root, sleep, until } from '../harness/index.ts'

export const currentProgram = join(root, 'test/e2e/chat/careless-server.ts')

/** One connection of a page. Times are those of `performance.now`. */
interface Page {
  readonly socket: Socket
  readonly sinceMs: number
  readonly heard: Set<string>
  reloadedMs: number
  online: number
}

export class CarelessChat {
  readonly servers: TestProcess[] = []
  private readonly pages: Page[] = []
  private readonly settings: Record<string, string>[]
  /** When each line was said, and whether any page has heard it, which shows that it was emitted. */
  private readonly lines = new Map<string, { readonly saidMs: number; wasEmitted: boolean }>()
  private count = 0
  private readonly talking = setInterval(() => this.pages.forEach((page) => this.say(page)), 100)

  private constructor(settings: Record<string, string>[]) {
    this.settings = settings
  }

  static async start(directory: string, program: string, more = {}): Promise<CarelessChat> {
    const ports = await freePorts(7)
    const peers = ports.slice(4).map((port) => `127.0.0.1:${port}`)
    const common = { DISCOVER: peers.join(','), JOIN_SECRET: randomBytes(32).toString('hex'), ...more }
    const chat = new CarelessChat(
      ports.slice(0, 4).map((port, at) => ({
        ...common,
        PORT: String(port),
        DATA_DIR: join(directory, `r${at % 3}`),
        ...(at < 3 && { PEER_LISTEN: peers[at] }),
      })),
    )
    await Promise.all([0, 1, 2].map((at) => chat.startServer(at, program)))
    await chat.startServer(3, program)
    for (const at of chat.servers.keys()) await chat.visit(at)
    return chat
  }

  /** The servers that have ended. */
  get ended(): number[] {
    return [...this.servers.keys()].filter((at) => !this.servers[at].running)
  }

  async restart(at: number): Promise<void> {
    await this.startServer(at, currentProgram)
    await this.visit(at)
  }

  /** The page leaves first, since the previous release fails if a handler is under way when it closes. */
  async deploy(at: number): Promise<void> {
    this.pages[at].socket.close()
    await sleep(1_000)
    this.servers[at].signal('SIGTERM')
    const { code } = await this.servers[at].end()
    expect(code === 0, () => `server ${at} has ended with ${code}:\n${this.servers[at].tail()}`)
    await this.restart(at)
  }

  /** Waits until each page has heard a new line of each, and is told that four are online, unless a server ends. */
  async settle(): Promise<void> {
    const isOver = (): boolean => this.pages.every(({ online }) => online === 4) || this.ended.length > 0
    for (const page of this.pages) page.online = 0
    await until('each page is told that four are online', isOver, {
      why: () => this.pages.map(({ online }) => online).join(),
    })
    const lines = this.pages.map((page) => this.say(page))
    const isHeard = () => this.pages.every(({ heard }) => lines.every((line) => heard.has(line)))
    await until('the pages hear each other', () => isHeard() || this.ended.length > 0)
  }

  /** Counts the lines until `endMs` that a connected page has missed, and those of them that no gap has followed. */
  missed(endMs: number): { all: number; silently: number } {
    const lines = [...this.lines].filter(([, { saidMs, wasEmitted }]) => wasEmitted && saidMs < endMs)
    const misses = this.pages.flatMap(({ sinceMs, heard, reloadedMs }) =>
      lines.flatMap(([line, { saidMs }]) => (saidMs < sinceMs || heard.has(line) ? [] : [reloadedMs < saidMs])),
    )
    return { all: misses.length, silently: misses.filter(Boolean).length }
  }

  forgetLines(endMs: number): void {
    for (const [line, { saidMs }] of this.lines) if (saidMs < endMs) this.lines.delete(line)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.talking)
    for (const { socket } of this.pages) socket.close()
    await Promise.all(this.servers.map((server) => server.kill()))
  }

  private async startServer(at: number, program: string): Promise<void> {
    const environment = { ...process.env, ...this.settings[at] }
    const logPath = join(this.settings[at]['DATA_DIR'], `../server-${this.settings[at]['PORT']}.log`)
    this.servers[at] = new TestProcess(process.execPath, [program], { cwd: root, environment, logPath })
    await this.servers[at].wrote(/serving/, 120_000)
  }

  private async visit(at: number): Promise<void> {
    const options = { transports: ['websocket'], reconnection: false, forceNew: true }
    const socket = io(`http://127.0.0.1:${this.settings[at]['PORT']}`, options)
    const page = { socket, sinceMs: Infinity, heard: new Set<string>(), reloadedMs: -Infinity, online: 0 }
    socket.on('connect', () => (page.sinceMs = performance.now()))
    socket.on('reload', () => (page.reloadedMs = performance.now()))
    socket.on('online', (online: number) => (page.online = online))
    socket.on('said', (line: string) => {
      page.heard.add(line)
      const said = this.lines.get(line)
      if (said !== undefined) said.wasEmitted = true
    })
    this.pages[at] = page
    await until(`the page of server ${at} is connected`, () => socket.connected || !this.servers[at].running)
  }

  private say({ socket }: Page): string {
    const line = String(++this.count)
    this.lines.set(line, { saidMs: performance.now(), wasEmitted: false })
    if (socket.connected) socket.emit('say', line)
    return line
  }
}
