/** Three replicas that each run a worker. Their join secret makes them encrypt their connections, and check permissions. */
import { randomBytes } from 'node:crypto'
import { type Client, connect } from '../../../src/index.ts'
import { type TestProcess, freePorts, until } from '../harness/index.ts'
import type { Project } from './project.ts'

export class Replicas {
  readonly processes: TestProcess[] = []
  private readonly project: Project
  private readonly settings: Record<string, string>

  private constructor(project: Project, settings: Record<string, string>) {
    this.project = project
    this.settings = settings
  }

  static async start(project: Project): Promise<Replicas> {
    const DISCOVER = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join(',')
    const replicas = new Replicas(project, { DISCOVER, JOIN_SECRET: randomBytes(32).toString('hex') })
    await replicas.start(0, 1, 2)
    return replicas
  }

  /** Resolves when these replicas are ready. */
  async start(...positions: number[]): Promise<void> {
    for (const at of positions) this.processes[at] = this.project.start('replica/worker.mjs', this.settings)
    await Promise.all(positions.map((at) => this.processes[at].wrote(/^ready$/m, 120_000)))
  }

  leader(): Promise<number> {
    return until('a replica leads', () => {
      const at = this.processes.findIndex(
        ({ out, running }) => running && out.match(/^role .*/gm)?.at(-1) === 'role leader',
      )
      return at >= 0 && at
    })
  }

  /** A client with exactly the permissions of the guide. */
  async client(): Promise<{ client: Client; invite: string }> {
    const invite = await this.project.invite()
    await this.project.grantPermissions()
    return { client: await connect({ invite }), invite }
  }
}
