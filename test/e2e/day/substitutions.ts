/**
 * Replaces the manual's addresses and paths with local ones, so that the `day` scenario can run on one shared machine.
 */
import { join } from 'node:path'
import { expect, freePorts, freePortsInRow, root } from '../harness/index.ts'

export type Variables = Readonly<Record<string, string>>

/** Addresses and folders from the manual that the test must never touch. */
const forbidden = /\b10\.0\.\d+\.\d+|:(?:74\d\d|808\d)\b|\.example\b|[ =]\/(?:var|etc|usr|opt|srv)\//

/** Hands out free ports for the addresses of the manual. */
export class Substitutions {
  /** Flags that keep `dev` off its usual ports. */
  readonly devFlags: string
  /** The origin of the web page. */
  readonly site: URL
  /** The default endpoint of commands. Nothing listens there. */
  readonly nowhere: string
  private readonly replaced: ReadonlyMap<string, string>

  static async find(): Promise<Substitutions> {
    return new Substitutions(await freePortsInRow(4), await freePorts(12))
  }

  private constructor(row: readonly number[], ports: number[]) {
    const next = (host = '127.0.0.1'): string => `${host}:${ports.pop()}`
    const [first, gateway] = [ports.pop(), ports.pop()]
    this.devFlags = `--port ${row[0]} --services-port ${gateway} --dashboard-port 0`
    this.site = new URL(`http://${next('localhost')}`)
    this.nowhere = next()
    this.replaced = new Map([
      ...row.map((port, at) => [`127.0.0.1:740${at + 1}`, `127.0.0.1:${port}`] as const),
      ['127.0.0.1:7411', next()],
      ['localhost:8080', `127.0.0.1:${gateway}`],
      ['10.0.0.1:7401', `127.0.0.1:${first}`],
      ...['10.0.0.2', '10.0.0.3', '10.0.0.4', '10.0.1.1', '10.0.1.2', '10.0.1.3'].map(
        (host) => [`${host}:7401`, next()] as const,
      ),
      ['state.example:7401', `localhost:${first}`],
      ['https://app.example', this.site.origin],
      // The release that the checkout has pinned, not the newest one.
      ['npx tsx', join(root, 'node_modules/.bin/tsx')],
      ['path/to/clone/', '../'],
      ['/var/lib/nitrostate', 'data'],
    ])
  }

  /** Applies the substitutions to a text from the manual. */
  here(text: string): string {
    const own = [...this.replaced].reduce((rest, [theirs, ours]) => rest.replaceAll(theirs, ours), text)
    expect(!forbidden.test(own), `the day has no place for ${forbidden.exec(own)?.[0]} in: ${text}`)
    return own
  }

  /**
   * Variables for the settings that a server would detect on its own machine: its name, its address, and that others
   * can reach it.
   */
  async machine(name: string, host: string, hasServices: boolean): Promise<Variables> {
    const [gateway, dashboard] = await freePorts(2)
    return {
      NITROSTATE_NAME: name,
      NITROSTATE_LISTEN: this.here(`${host}:7401`),
      NITROSTATE_TLS: 'on',
      ...(hasServices && {
        NITROSTATE_SERVICES_LISTEN: `127.0.0.1:${gateway}`,
        NITROSTATE_DASHBOARD_LISTEN: `127.0.0.1:${dashboard}`,
      }),
    }
  }
}
