/** `nitrostate server`: runs one node of a cluster until a signal stops it. */
import type { Command } from 'commander'
import {
  homePath,
  processHost,
  readConfigFile,
  resolveServerOptions,
  settingNames,
  settings,
} from '../../server/index.ts'
import { declareCommand } from '../command-effect.ts'
import { checkGatewaySettings } from '../sidecars/gateway-flags.ts'
import { startServerSidecars } from '../sidecars/server.ts'
import type { CliContext } from '../context.ts'
import { ExitWith } from '../exit-codes.ts'
import { takeSystemd } from '../systemd.ts'

const examples = `
Each option can also be an environment variable or a member of the --config file: --data-dir is
NITROSTATE_DATA_DIR in the environment and "dataDir" in the file. Options override the environment,
and the environment overrides the file.

--quota-bytes, --quota-keys, --history-revisions and --history-bytes never change a setting that
the cluster already has; "nitrostate config cluster set" does.

Examples:
  # a cluster of one node, on 127.0.0.1:7401
  nitrostate server --data-dir data/n1

  # the same, and it runs services, which answer on 127.0.0.1:8080
  nitrostate server --data-dir data/n1 --services

  # the first node of a cluster of three; start n2 and n3 with the same --peers
  PEERS=n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403
  nitrostate server --name n1 --data-dir data/n1 --peers $PEERS

  # one of three or more identical replicas behind the DNS name "state";
  # at their first start, they ask for --found-until
  nitrostate server --data-dir data --listen 0.0.0.0:7401 --discover dns:state:7401 \\
    --join-secret secret.txt --bootstrap-expect 3

  # one more machine, with an invite that "nitrostate invite" has made
  nitrostate server --data-dir data --invite nsi1.AbC...

  # a fourth node that joins the running cluster
  nitrostate server --name n4 --data-dir data/n4 --listen 127.0.0.1:7404 --join 127.0.0.1:7401`

export function serverCommand(context: CliContext): Command {
  const command = declareCommand('server', 'standalone')
    .description('run one node of a cluster, until SIGTERM or Ctrl-C')
    .option('--config <file>', 'JSON file with settings (env: NITROSTATE_CONFIG)')
  for (const name of settingNames) command.option(settings[name].flag, settings[name].help)
  return command.addHelpText('after', examples).action(async (flags: Readonly<Record<string, unknown>>) => {
    const { environment } = context
    const notify = takeSystemd(context)
    const path = (flags['config'] as string | undefined) ?? environment['NITROSTATE_CONFIG']
    const file = path === undefined || path === '' ? {} : { file: await readConfigFile(homePath(path)) }
    const options = resolveServerOptions({ flags, environment, ...file, invocation: context.invocation })
    if (options.services) await checkGatewaySettings(options)
    const { runServer, inferOptions } = await import('../../server/daemon.ts')
    const settled = await inferOptions(options)
    const code = await runServer(settled, processHost(context.colors), {
      notify,
      sidecars: settled.services
        ? ({ name, address }, logger) => startServerSidecars(context, { ...settled, name }, address, logger)
        : undefined,
    })
    throw new ExitWith(code)
  })
}
