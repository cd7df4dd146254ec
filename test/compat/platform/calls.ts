/**
 * Checks that apps of a release and of this build can discover and call each other, since apps are upgraded one at a
 * time.
 */
import { join } from 'node:path'
import { Cluster, ServerProcess, expect, freePorts } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { run } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { compile, expectKnownLines, scriptOf } from '../frozen.ts'

/** One handler returns the event of its abort, for which the user docs promise nothing. */
const eventWarning =
  /^\(node:\d+\) NitroStateWarning: an Event can't be sent as MessagePack .*\n\(Use `node --trace-warnings.*\n/m

export async function calls(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('calls and broadcasts between apps')
  await compile(builds)
  const sides = Object.entries({ 'the release': builds.released, 'this build': builds.current })
  for (const [callerName, caller] of sides) {
    for (const [serverName, server] of sides) {
      const name = `${callerName} calls ${serverName}`
      await report.check(name, () => callAcross(caller, server, join(directory, name.replaceAll(' ', '-'))))
    }
  }
}

/** The node is of the caller's build, so each app also registers with a node of the other build. */
async function callAcross(caller: Build, server: Build, directory: string): Promise<void> {
  const cluster = await Cluster.make({ directory, founders: ['n1'] })
  const [port] = await freePorts(1)
  const args = [cluster.at('n1').address, String(port)]
  let app: ServerProcess | undefined
  try {
    cluster.main = caller.main
    await cluster.startWhole(['n1'])
    const logPath = join(directory, 'app.log')
    app = new ServerProcess({ main: scriptOf(server, 'services/server'), words: [], args, logPath })
    await app.wrote(/^ready$/m)
    const printed = await run(process.execPath, [scriptOf(caller, 'services/caller'), ...args], caller.project)
    expectKnownLines('the caller', printed, 'services/caller')
    const { code } = await app.end()
    expect(code === 0, `the app ends with the exit code ${code}:\n${app.tail()}`)
    expectKnownLines("the app's plugin", app.stderr.replace(eventWarning, ''), 'services/server')
  } finally {
    await Promise.all([app?.kill(), cluster.close()])
  }
}
