/**
 * `nitrostate gateway http|yjs`: runs the HTTP gateway for services, or the gateway for Yjs editors.
 */
import { Command, InvalidArgumentError, Option } from 'commander'
import {
  defaultEndpoints,
  duration,
  endpointList,
  integer,
  listenAddress,
  oneOf,
  timeWithUnit,
  wordList,
} from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import type { DashboardFlags } from '../gateway/dashboard.ts'
import type { GatewayFlags } from '../gateway/http.ts'
import type { YjsFlags } from '../gateway/yjs.ts'
import { processOptions } from '../process-options.ts'

const examples = `
Examples:
  # beside a cluster on this machine
  nitrostate gateway http
  curl -d name=Jane localhost:8080/helloworld/call

  # for everybody, with an invite that "nitrostate invite --service nitro/gateway" has made
  nitrostate gateway http --identity gateway.json --invite nsi1.AbC... \\
    --listen 0.0.0.0:443 --cert-file cert.pem --key-file key.pem`

export function gatewayCommand(context: CliContext): Command {
  return new Command('gateway')
    .description('run a gateway to a cluster')
    .addCommand(httpCommand(context))
    .addCommand(yjsCommand(context))
    .addCommand(dashboardCommand(context))
}

/** Runs the gateway for services until a signal ends it. */
function httpCommand(context: CliContext): Command {
  const option = (flags: string, help: string): Option => new Option(flags, help)
  const options = [
    option('--listen <host:port>', 'address to listen on').argParser(listenAddress).default('127.0.0.1:8080'),
    option('--dashboard-listen <host:port>', 'address of the dashboard, or off (default: 127.0.0.1:8082)').argParser(
      (value) => (value === 'off' ? value : listenAddress(value)),
    ),
    option('--dashboard-read-only', 'nothing can be changed through the dashboard; calls at --listen are not limited'),
    oneOf(option('--if-in-use <what>', 'if a port is in use: fail, wait for it, or take another one'), [
      'fail',
      'wait',
      'other',
    ]).default('fail'),
    option(
      '--endpoints <host:port,...>',
      `addresses of nodes (env: NITROSTATE_ENDPOINTS, default: those of the identity, else ${defaultEndpoints.join(',')})`,
    ).argParser(endpointList),
    option('--identity <file>', 'identity file of the user nitro/gateway (env: NITROSTATE_IDENTITY)'),
    option(
      '--invite <invite>',
      'invite for nitro/gateway, or @file; it makes the file of --identity (env: NITROSTATE_INVITE)',
    ),
    option('--namespace <name>', 'namespace of requests without Nitro-Namespace (default: default)'),
    option('--host <name>', 'the host whose runner runs on this machine: its websites are reached directly'),
    option('--server-name <name,...>', 'host names by which callers know this gateway').argParser(hostNames),
    option('--allow-origin <url,...>', 'web pages that may call, by their origins (default: none)').argParser(wordList),
    option('--cert-file <file>', 'certificate that browsers know, PEM; read again every 10 s'),
    option('--key-file <file>', 'its private key, PEM (default: it stands in the same file)'),
    option(
      '--cert-dir <dir>',
      'directory with a certificate for each domain, such as /etc/letsencrypt/live; read again every 10 s',
    ),
    option('--insecure', 'a proxy encrypts: allow plain text beyond loopback, and trust X-Forwarded-*'),
    option('--metrics-listen <host:port>', 'address at which /metrics is answered (default: none)').argParser(
      listenAddress,
    ),
    option(
      '--site-timeout <time>',
      'how long a website may be silent before its answer begins (env: NITROSTATE_SITE_TIMEOUT, default: 1m)',
    ).argParser(timeWithUnit),
    option('--grace <time>', 'how long requests may go on after SIGTERM (default: 10s)').argParser(duration),
    ...callerOptions(),
    ...processOptions(),
  ]
  const command = declareCommand('http', 'standalone').description(
    'pass HTTP on to all services of a cluster, until SIGTERM or Ctrl-C',
  )
  for (const one of options) command.addOption(one)
  return command.addHelpText('after', examples).action(async () => {
    const { runGateway } = await import('../gateway/http.ts')
    await runGateway(context, command.optsWithGlobals<GatewayFlags>())
  })
}

function callerOptions(): readonly Option[] {
  return [
    new Option('--caller-rate <rate>', 'requests that one caller may send, such as 20/s or 600/m (default: no limit)'),
    new Option(
      '--caller-burst <n>',
      'requests that one caller may send at once (default: the number in the rate)',
    ).argParser(integer(1)),
    new Option(
      '--caller-connections <n>',
      'connections, and open requests, that one caller may have (default: no limit)',
    ).argParser(integer(1)),
    new Option(
      '--caller-proxies <range,...>',
      'proxies whose X-Forwarded-For names the caller, such as 10.0.0.0/8 (default: every peer with --insecure, else none)',
    ).argParser(wordList),
    new Option('--caller-exempt <range,...>', 'addresses of callers without limits (default: none)').argParser(
      wordList,
    ),
    new Option(
      '--caller-ipv6-prefix <bits>',
      'IPv6 addresses with this prefix in common are one caller (default: 64)',
    ).argParser(integer(1)),
  ]
}

const yjsExamples = `
It needs the package yjs: npm install yjs@13

Examples:
  # for a page with new WebsocketProvider('ws://localhost:1234', 'notes/7', doc)
  # or new HocuspocusProvider({ url: 'ws://localhost:1234', name: 'notes/7', document: doc })
  nitrostate gateway yjs --allow-origin http://localhost:5173`

/** Runs the gateway for editors until a signal ends it. */
function yjsCommand(context: CliContext): Command {
  const command = declareCommand('yjs', 'standalone')
    .description('keep the documents of editors that use y-websocket or Hocuspocus, until SIGTERM or Ctrl-C')
    .option('--listen <host:port>', 'address to listen on', listenAddress, '127.0.0.1:1234')
    .option(
      '--no-gc',
      'keep deleted content, so that snapshots show old versions; the other gateways of the cluster follow',
    )
    .option(
      '--editor-rate <rate>',
      'requests and edits that are handled for one connection, such as 50/s; further ones wait (default: no limit)',
    )
  const httpOnly = /^(?:listen|dashboard-.*|namespace|host|site-timeout)$/
  for (const one of httpCommand(context).options) if (!httpOnly.test(one.name())) command.addOption(one)
  return command.addHelpText('after', yjsExamples).action(async () => {
    const { runYjsGateway } = await import('../gateway/yjs.ts')
    await runYjsGateway(context, command.optsWithGlobals<YjsFlags>())
  })
}

const dashboardExamples = `
Examples:
  # beside an application that embeds a node, or beside a server
  nitrostate gateway dashboard --data-dir data`

function dashboardCommand(context: CliContext): Command {
  return declareCommand('dashboard', 'standalone')
    .description('serve the dashboard beside a running member, and print a link that logs in as root')
    .requiredOption('--data-dir <dir>', 'data directory of a member on this machine, or the dataDir of replicas')
    .option('--port <port>', 'port on 127.0.0.1 (default: 8082, or a free one if that is in use)', integer(0, 65_535))
    .option('--read-only', 'nothing can be changed through the dashboard')
    .addHelpText('after', dashboardExamples)
    .action(async (flags: DashboardFlags) => {
      const { runDashboard } = await import('../gateway/dashboard.ts')
      await runDashboard(context, flags)
    })
}

function hostNames(value: string, before: readonly string[] = []): readonly string[] {
  const names = wordList(value, before)
  if (names.every((name) => /^[\w.-]+$/.test(name))) return names
  throw new InvalidArgumentError('Expected host names without scheme and port, such as api.example.')
}
