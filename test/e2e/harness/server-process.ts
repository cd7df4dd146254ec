/** Starts, signals and observes one real server process for end-to-end tests. The process never outlives the script. */
import { mainPath } from './run.ts'
import { TestProcess } from './test-process.ts'

/** How to start a server. */
export interface ServerStart {
  /** The command. Default `server`. */
  readonly words?: readonly string[]
  /** Arguments after the command. */
  readonly args: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** All it writes to standard error is appended here. */
  readonly logPath: string
  /** The executable of another build. */
  readonly main?: string
  /** A command that runs the server's command: `['setpriv', '--reuid', '65534']`. */
  readonly wrapper?: readonly string[]
}

/** A server process, running or ended. */
export class ServerProcess extends TestProcess {
  constructor({ words = ['server'], args, environment = {}, logPath, main = mainPath, wrapper = [] }: ServerStart) {
    const served = [process.execPath, main, ...words, ...args, '--exit-with-parent']
    const [command, ...rest] = [...wrapper, ...served] as [string, ...string[]]
    const inherited = Object.entries(process.env).filter(([name]) => !/^(?:NITROSTATE_|NODE_OPTIONS$)/.test(name))
    // Standard input is unused, but it closes however this script exits, and the server then exits too.
    super(command, rest, {
      environment: { ...Object.fromEntries(inherited), ...environment },
      logPath,
      discardsStdout: true,
    })
  }

  /** The server's log so far. */
  get stderr(): string {
    return this.err
  }
}
