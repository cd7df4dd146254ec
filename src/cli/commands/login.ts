/**
 * `nitrostate login`: redeems an invite for an identity file, stores a login token, or exports the identity as
 * certificates for etcd's tools.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { Identity, encryptionByName, enter } from '../../client/index.ts'
import {
  checkIdentityPath,
  decodeInvite,
  nodeCertificates,
  pendingKey,
  pendingKeyPair,
  removePendingKeys,
  removeTokenFile,
  tokenEndMs,
  writeIdentityFile,
  writeTokenFile,
} from '../../identity/index.ts'
import { homePath, shellLine } from '../../server/index.ts'
import { secretIn } from '../../text/index.ts'
import { endpointList } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { note, readText, type CliContext } from '../context.ts'
import { identityFileFor, identityOf, inviteText } from '../identity.ts'
import { writeText } from '../output.ts'
import { addKey, clusterIdOf, inCluster, noteKey, renewByKey } from './login-key.ts'
import type { ClusterFlags } from './login-key.ts'

const examples = `
The identity is kept in a file that only you can read, and renewed by itself. Give the invite as
@FILE, or - for standard input, to keep it out of the list of processes. A token, such as one from
an OIDC provider, is stored next to the identity, and used until it expires or an invite is used.

Examples:
  nitrostate login nsi1.AbC...                    # use an invite
  eval "$(nitrostate login --etcd certs)"         # the same identity for etcdctl
  nitrostate login nsi1.AbC... --identity ci.json # in a file of its own
  nitrostate login --with-token < token.txt       # a token from an OIDC provider
  nitrostate login --add-key                      # on BFT: a signing key for an older identity
  nitrostate login --renew --cluster ID           # on BFT: go on after a restore`

interface LoginFlags extends ClusterFlags {
  readonly addKey?: true
  readonly renew?: true
  readonly identity?: string
  readonly etcd?: string
  readonly withToken?: true
}

export function loginCommand(context: CliContext): Command {
  const others = ['withToken', 'etcd']
  return declareCommand('login', 'standalone')
    .description('use an invite: get an identity, which all commands use from then on')
    .argument('[invite]', 'the invite; @FILE or - reads it from a file or standard input')
    .option('--identity <file>', 'keep the identity in this file (env: NITROSTATE_IDENTITY)')
    .option('--with-token', 'log in with the token on standard input, such as one from an OIDC provider')
    .option('--etcd <dir>', 'write certificates and key for etcdctl, and print the variables that it needs')
    .addOption(
      new Option('--add-key', 'on BFT: give the identity a key that signs commands').conflicts([
        ...others,
        'renew',
        'trust',
      ]),
    )
    .addOption(new Option('--renew', "on BFT: get another certificate by the identity's signing key").conflicts(others))
    .option('--endpoints <host:port,...>', 'addresses of members, if the cluster has moved', endpointList)
    .option('--trust <id>', 'id of the authority, if it was replaced', authorityIdOf)
    .option('--cluster <id>', 'on BFT: id of the cluster, which a restore changes', clusterIdOf)
    .addHelpText('after', examples)
    .action(async (invite: string | undefined, _options: unknown, command: Command) => {
      // The root command has an --endpoints, too, which gets the value.
      const flags = command.optsWithGlobals<LoginFlags>()
      const { identity: given, etcd, withToken } = flags
      if (flags.addKey === true || flags.renew === true) {
        if (invite !== undefined) throw new NitroError('InvalidArgument', '--add-key and --renew take no invite')
        return (flags.renew === true ? renewByKey : addKey)(context, await fileFor(context, given), flags)
      }
      if (invite === undefined && (flags.endpoints ?? flags.trust ?? flags.cluster) !== undefined)
        throw new NitroError(
          'InvalidArgument',
          '--endpoints, --trust and --cluster go with an invite, --add-key or --renew',
        )
      if (withToken === true) {
        if (invite === undefined && etcd === undefined) return saveToken(context, given)
        throw new NitroError('InvalidArgument', '--with-token cannot be combined with an invite or --etcd')
      }
      if (invite === undefined && etcd === undefined) {
        throw new NitroError(
          'InvalidArgument',
          'give an invite; "nitrostate invite --user NAME --data-dir DIR" on a member makes one',
        )
      }
      if (invite !== undefined) await useInvite(context, await inviteText(context, invite), flags)
      if (etcd !== undefined) await writeForEtcd(context, homePath(etcd), given)
    })
}

/** Throws `InvalidArgument`. */
function authorityIdOf(typed: string): string {
  encryptionByName(typed, nodeCertificates)
  return typed
}

async function fileFor(context: CliContext, given: string | undefined): Promise<string> {
  const file = await identityFileFor(context, given)
  if (file !== undefined) return file.path
  throw new NitroError('InvalidArgument', 'there is no home directory: name a file with --identity')
}

async function saveToken(context: CliContext, given: string | undefined): Promise<void> {
  const path = await fileFor(context, given)
  const token = secretIn(await readText(context.stdin), 'token', 'standard input')
  if (!/^[\w.~+/=-]+$/.test(token)) throw new NitroError('InvalidArgument', 'standard input holds no token')
  const endMs = tokenEndMs(token)
  if (endMs !== undefined && endMs <= context.clock.wallMs()) {
    throw new NitroError('InvalidArgument', `the token ended at ${new Date(endMs).toISOString()}: get another one`)
  }
  const file = await writeTokenFile(path, token)
  const until = endMs === undefined ? '' : ` until ${new Date(endMs).toISOString()}`
  await note(context, `All commands log in with this token${until}; it is in ${file}`)
}

async function useInvite(context: CliContext, invite: string, flags: LoginFlags): Promise<void> {
  const path = await fileFor(context, flags.identity)
  const decoded = decodeInvite(invite)
  const { endpoints = decoded.endpoints, trust = decoded.trust } = flags
  const invitation = { ...decoded, endpoints, trust, key: decoded.key && inCluster(decoded.key, flags.cluster) }
  await checkIdentityPath(path)
  const signingSecret = invitation.key?.isStanding === false ? await pendingKey(path, context.random) : undefined
  const keyPair = await pendingKeyPair(path, nodeCertificates)
  const content = await enter({ ...invitation, signingSecret, keyPair }, nodeCertificates)
  await writeIdentityFile(path, content)
  await removePendingKeys(path)
  await removeTokenFile(path)
  const { user, device } = new Identity(content, {
    certificates: nodeCertificates,
    wallMs: () => context.clock.wallMs(),
  })
  await note(context, `Logged in as ${user}; the identity is in ${path}`)
  if (device !== undefined) await note(context, `This device has the id ${device}`)
  if (content.signing !== undefined) await noteKey(context, user, content.signing)
}

/** Writes the files that etcd's tools take, and prints the variables that name them. */
async function writeForEtcd(context: CliContext, directory: string, given: string | undefined): Promise<void> {
  const identity = await identityOf(context, given)
  if (identity === undefined) throw new NitroError('InvalidArgument', 'nobody is logged in: give an invite, too')
  const { user, newestCredentials: credentials, content } = identity
  const name = user.replaceAll(/[^\w.-]/g, '_')
  const files = {
    ETCDCTL_CACERT: ['ca.crt', identity.authorityPem],
    ETCDCTL_CERT: [`${name}.crt`, credentials.certificates],
    ETCDCTL_KEY: [`${name}.key`, credentials.key],
  } as const
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const lines = [`export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=${content.endpoints.join(',')}`]
  for (const [variable, [file, text]] of Object.entries(files)) {
    const path = resolve(join(directory, file))
    await writeFile(path, text, { mode: 0o600 })
    lines.push(`export ${variable}=${shellLine([path])}`)
  }
  await writeText(context, `${lines.join('\n')}\n`)
}
