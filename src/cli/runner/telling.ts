/** The log and the metrics of a runner, in the forms of a server's. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { NitroError, messageOf, metricTable } from '../../../base/index.ts'
import type { LogFields, Logger, Metrics } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import { prettyLine } from '../../server/index.ts'
import type { ServerHost } from '../../server/index.ts'
import { logLevels as levels } from '../process-options.ts'

export interface LogFlags {
  readonly logLevel: (typeof levels)[number]
  readonly logFormat: 'json' | 'pretty' | 'auto'
}

export function lineLogger(host: ServerHost, flags: LogFlags, known: LogFields = {}): Logger {
  const isPretty = flags.logFormat === 'auto' ? host.errorIsTerminal : flags.logFormat === 'pretty'
  const at =
    (level: LogFlags['logLevel']) =>
    (fields: LogFields, msg: string): void => {
      if (levels.indexOf(level) < levels.indexOf(flags.logLevel)) return
      const record = { level, time: new Date().toISOString(), ...known, ...fields, msg }
      const line = `${JSON.stringify(record, (_name, value: unknown) => plain(value))}\n`
      host.writeError(isPretty ? prettyLine(line, host.colors) : line)
    }
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => lineLogger(host, flags, { ...known, ...fields }),
  }
}

function plain(value: unknown): unknown {
  return value instanceof Error ? value.message : typeof value === 'bigint' ? String(value) : value
}

/** Serves the counters and gauges of one area at `/metrics`. Throws `AddressInUse`. */
export async function servedMetrics(address: string, area: 'runner' | 'mesh'): Promise<Metrics & { close(): void }> {
  const values = new Map<string, number>()
  const rows = Object.entries(metricTable).filter(([name]) => name.startsWith(`nitrostate_${area}_`))
  const render = (): string =>
    [...rows, ['process_resident_memory_bytes', ['gauge', 'Resident memory size in bytes.']] as const]
      .map(
        ([name, [kind, help]]) => `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${name} ${values.get(name) ?? 0}\n`,
      )
      .join('')
  const server = createServer((request, response) => {
    if (request.url?.split('?', 1)[0] !== '/metrics') {
      response.writeHead(404).end()
      return
    }
    values.set('process_resident_memory_bytes', process.memoryUsage.rss())
    response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(render())
  })
  try {
    await once(server.listen(parseAddress(address)), 'listening')
  } catch (error) {
    throw new NitroError('AddressInUse', `cannot serve metrics on ${address}: ${messageOf(error)}`, { cause: error })
  }
  return {
    add: (name, amount = 1) => void values.set(name, (values.get(name) ?? 0) + amount),
    set: (name, value) => void values.set(name, value),
    observe() {},
    close: () => server.close().closeAllConnections(),
  }
}
