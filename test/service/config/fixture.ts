/** Test fixture for an app's configuration, with a fake process, clock and file system. */
import { silentLogger, utf8 } from '../../../base/index.ts'
import type { LogFields } from '../../../base/index.ts'
import type { Store } from '../../../src/api/index.ts'
import type { Config, ConfigOptions } from '../../../src/platform/service/config/api.ts'
import { Configs } from '../../../src/platform/service/config/config.ts'
import { env } from '../../../src/platform/service/config/env.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'

export class ConfigFixture {
  readonly environment: Record<string, string> = {}
  readonly files = new Map<string, Uint8Array>()
  readonly log: string[] = []
  readonly time: VirtualTime
  readonly configs: Configs

  constructor(time: VirtualTime = new VirtualTime(), store?: Store) {
    this.time = time
    const warn = (fields: LogFields, message: string): void =>
      void this.log.push(`${message}: ${String(fields['reason'])}`)
    this.configs = new Configs({
      clock: time,
      scheduler: time,
      random: seededRandom(7),
      logger: { ...silentLogger, warn },
      host: {
        environment: this.environment,
        logger: silentLogger,
        onEnd: () => () => undefined,
        readFile: (path) => Promise.resolve(this.files.get(path)),
      },
      defaultSources: () => [env()],
      store: () =>
        store === undefined ? Promise.reject(new Error('this app has no cluster')) : Promise.resolve(store),
    })
  }

  write(path: string, text: string | Uint8Array): void {
    this.files.set(path, typeof text === 'string' ? utf8(text) : text)
  }

  follow<T>(options: ConfigOptions<T>): Promise<Config<T>> {
    return this.time.until(this.configs.follow(options))
  }
}
