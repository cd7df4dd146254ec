/** A folder with the guide's files, in which they import the built package, and the processes that run there. */
import { once } from 'node:events'
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { Section } from '../day/manual.ts'
import { TestProcess, expect, mainPath, root } from '../harness/index.ts'

const setting = () => new Section(root, 'docs/coding/bullmq.md#Set the backend')
const clients = () => new Section(root, 'docs/coding/bullmq.md#Workers as clients')

/** Stands at the address that BullMQ is given for Redis, and counts who comes. */
export class Decoy implements Disposable {
  connections = 0
  private readonly server = createServer((socket) => {
    this.connections++
    socket.destroy()
  })

  static async open(): Promise<Decoy> {
    const decoy = new Decoy()
    await once(decoy.server.listen(0, '127.0.0.1'), 'listening')
    return decoy
  }

  get url(): string {
    return `redis://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  [Symbol.dispose](): void {
    this.server.close()
  }
}

export class Project implements AsyncDisposable {
  readonly path: string
  readonly decoy: Decoy
  readonly processes: TestProcess[] = []

  private constructor(path: string, decoy: Decoy) {
    this.path = path
    this.decoy = decoy
  }

  /** The folders `replica` and `client` differ only in their `backend.ts`. */
  static async make(path: string): Promise<Project> {
    mkdirSync(join(path, 'node_modules'), { recursive: true })
    symlinkSync(root, join(path, 'node_modules/nitrostate'))
    symlinkSync(join(root, 'node_modules/bullmq'), join(path, 'node_modules/bullmq'))
    writeFileSync(join(path, 'package.json'), '{ "type": "module" }')
    const backends = { replica: setting().program('// backend.ts'), client: clients().program('connect()') }
    for (const [folder, { text }] of Object.entries(backends)) {
      cpSync(new URL('programs/worker.mjs', import.meta.url), join(path, folder, 'worker.mjs'))
      writeFileSync(join(path, folder, 'backend.ts'), text)
      writeFileSync(join(path, folder, 'main.ts'), setting().program('// main.ts').text)
    }
    return new Project(path, await Decoy.open())
  }

  start(program: string, settings: Readonly<Record<string, string>> = {}): TestProcess {
    const child = new TestProcess(process.execPath, [program], {
      cwd: this.path,
      environment: { ...process.env, REDIS_URL: this.decoy.url, ...settings },
      logPath: join(this.path, `process-${this.processes.length}.log`),
    })
    this.processes.push(child)
    return child
  }

  /** Runs the guide's first command, and returns the invite. */
  async invite(): Promise<string> {
    return /nsi1\.\S+/.exec(await this.run(clients().line('invite').text))[0]
  }

  /** Runs the guide's other commands. */
  async grantPermissions(): Promise<void> {
    for (const { text } of clients().commands) if (text.includes('grant-permission')) await this.run(text)
  }

  async run(line: string): Promise<string> {
    const script = `nitrostate() { '${process.execPath}' '${mainPath}' "$@"; }; ${line}`
    const shell = new TestProcess('bash', ['-c', script], { cwd: this.path })
    expect((await shell.end()).code === 0, () => `${line} has failed:\n${shell.tail()}`)
    return shell.out
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.decoy[Symbol.dispose]()
    await Promise.all(this.processes.map((child) => child.kill()))
  }
}

/** Stops a process as a platform does, and requires a clean exit. */
export async function stop(child: TestProcess): Promise<void> {
  child.signal('SIGTERM')
  const { code } = await child.end(150_000)
  expect(code === 0, () => `the process has ended with ${code}:\n${child.tail()}`)
}
