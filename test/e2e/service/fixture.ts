/**
 * The fixture of the end-to-end tests of apps: starts app processes in one directory, with the cluster's endpoints in
 * their environment.
 */
import { join } from 'node:path'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App } from '../../../src/platform/service/index.ts'
import { until } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'
import { AppProcess } from './app-process.ts'
import type { AppStart } from './app-process.ts'

export class AppFixture {
  readonly directory: string
  readonly endpoints: readonly string[]
  private readonly apps: AppProcess[] = []
  private readonly observer: App

  constructor(cluster: Cluster, directory: string, part: string) {
    this.directory = join(directory, `${part}-apps`)
    this.endpoints = cluster.endpoints()
    this.observer = createApp({ name: 'observer', cluster: this.endpoints })
  }

  /** Starts a program with the cluster's endpoints in its environment. */
  start(name: string, { environment = {}, ...others }: Partial<AppStart> = {}): AppProcess {
    const found = { NITROSTATE_APP_ENDPOINTS: this.endpoints.join(','), ...environment }
    return this.startAlone(name, { ...others, environment: found })
  }

  /** Starts a program without giving it the endpoints. */
  startAlone(name: string, options: Partial<AppStart> = {}): AppProcess {
    const app = new AppProcess(name, { directory: this.directory, ...options })
    this.apps.push(app)
    return app
  }

  /** Starts a program, and waits until it prints `ready`. */
  async ready(name: string, options: Partial<AppStart> = {}): Promise<AppProcess> {
    const app = this.start(name, options)
    await app.prints(/^ready$/m)
    return app
  }

  /** Waits until a service can be found. */
  async found(service: string): Promise<void> {
    await until(`${service} can be found`, async () => (await this.observer.instances(service)).instances.length > 0)
  }

  /** Kills the remaining apps. */
  async close(): Promise<void> {
    await Promise.all(this.apps.map((app) => app.kill()))
    await this.observer.close()
  }
}

/** Runs a part with its own fixture. */
export async function withFixture(
  cluster: Cluster,
  directory: string,
  part: string,
  run: (fixture: AppFixture) => Promise<void>,
): Promise<void> {
  const fixture = new AppFixture(cluster, directory, part)
  try {
    await run(fixture)
  } finally {
    await fixture.close()
  }
}
