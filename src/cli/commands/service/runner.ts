/**
 * `nitrostate service runner`: runs the service instances that are assigned to this machine, until a signal stops it.
 */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { endpoint, endpointList } from '../../arguments.ts'
import { declareCommand } from '../../command-effect.ts'
import type { CliContext } from '../../context.ts'
import { bytesOf } from '../../../server/index.ts'
import { mebibyte } from '../../measures.ts'
import { processOptions } from '../../process-options.ts'
import type { RunnerFlags } from '../../runner/serve.ts'

const examples = `
Services outlive their runner, and the next one with the same directory adopts them. To empty a
machine, use "nitrostate service host drain".

Examples:
  # beside a cluster on this machine
  nitrostate service runner --data-dir data/runner

  # on another machine, with what "nitrostate invite --service nitro/runner" has printed
  nitrostate service runner --data-dir data --label zone=b --invite nsi1.AbC...`

export function runnerCommand(context: CliContext): Command {
  const option = (flags: string, help: string, parse: (value: string) => unknown): Option =>
    new Option(flags, help).argParser(parse)
  const options = [
    new Option('--data-dir <dir>', 'directory for code, logs and the records of processes').makeOptionMandatory(),
    option('--name <name>', "name of this host in the cluster (default: the machine's)", hostName),
    new Option('--label <name=value>', 'label that services can ask for; can be repeated').argParser(label),
    option('--memory <size>', 'what services may take together, such as 4G (default: all there is)', memory),
    option(
      '--listen <host[:port]>',
      'where runner and apps listen (default: a free port of the address that reaches the cluster)',
      listenAddress,
    ),
    option('--advertise <host>', 'name or address by which others reach them, if it is another', hostAlone),
    option(
      '--endpoints <host:port,...>',
      'addresses of nodes (env: NITROSTATE_ENDPOINTS, default: those of the identity, or of "dev")',
      endpointList,
    ),
    new Option('--identity <file>', 'identity of nitro/runner (env: NITROSTATE_IDENTITY, default: DIR/identity.json)'),
    new Option('--invite <invite>', 'makes the identity if there is none; @FILE reads it (env: NITROSTATE_INVITE)'),
    option('--metrics-listen <host:port>', 'where /metrics is served, in plain text (default: nowhere)', endpoint),
    ...processOptions(),
    new Option('--end-services', 'end the services when the runner stops, as "dev" does'),
  ]
  const command = declareCommand('runner', 'standalone').description(
    'run the services that are placed on this machine, until SIGTERM or Ctrl-C',
  )
  for (const one of options) command.addOption(one)
  return command.addHelpText('after', examples).action(async (_flags: unknown, self: Command) => {
    const { serveRunner } = await import('../../runner/serve.ts')
    await serveRunner(context, self.optsWithGlobals<RunnerFlags>())
  })
}

function hostName(value: string): string {
  if (/^[A-Za-z\d][\w.-]{0,62}$/.test(value)) return value
  throw new InvalidArgumentError('Expected up to 63 letters, digits, dots and dashes, such as m1.')
}

function label(value: string, before: RunnerFlags['label']): RunnerFlags['label'] {
  const [, name, text = ''] = /^([A-Za-z\d][\w./-]{0,62})=(\P{Cc}{0,256})$/u.exec(value) ?? []
  if (name === undefined) throw new InvalidArgumentError('Expected a name and a value, such as zone=a.')
  return { ...before, [name]: text }
}

function memory(value: string): number {
  const memoryMb = Math.round(bytesOf(value) / mebibyte)
  if (memoryMb >= 1) return memoryMb
  throw new InvalidArgumentError('Expected a size such as 512M or 4G.')
}

function listenAddress(value: string): string {
  const [, host, port = '0'] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/i.exec(value) ?? []
  if (host !== undefined && !/^\d+$/.test(host) && Number(port) <= 0xffff) return `${host}:${port}`
  throw new InvalidArgumentError('Expected a host with or without a port, such as 10.0.0.5 or 10.0.0.5:7500.')
}

function hostAlone(value: string): string {
  const [, bracketed, name] = /^(?:\[([\da-f:.]+)\]|([\w.-]+))$/i.exec(value) ?? []
  const host = bracketed ?? name
  if (host !== undefined) return host
  throw new InvalidArgumentError('Expected a host without a port, such as 10.0.0.5: each app has a port of its own.')
}
