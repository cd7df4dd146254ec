/**
 * Founds an encrypted cluster, issues credentials of every kind, and saves a backup: `issue.js kill DIRECTORY ADDRESS ADDRESS`.
 *
 * The member n1 is closed, so it has everything in its state database. The member n2 is killed before any flush, so it replays its log.
 */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { connect, openNode } from 'nitrostate'
import type { InviteOptions, Node, NodeOptions } from 'nitrostate'
import { kill, neverFlush } from '../engine/members.ts'
import { until } from '../engine/output.ts'
import { identityFile, inviteFile } from './files.ts'

const [, directory = '', first = '', second = ''] = process.argv.slice(2)

const node = await open('n1', { listen: first })
const { admin, auth, trust } = node
await until('the cluster has an authority', async () => (await trust.status()).trust !== '')
await open('n2', { listen: second, invite: await invite('n2', {}), sizes: neverFlush })
await until('both members vote', async () => (await admin.members()).every(({ role }) => role === 'voter'))
await until('both members have the secret', async () => (await trust.status()).members.every((one) => one.hasSecret))
await trust.require(true)
const authority = (await trust.status()).trust
writeFileSync(join(directory, 'authority'), authority)

await auth.roleAdd('app')
await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
await auth.roleGrantPermission('app', { access: 'read', key: 'shop/mode' })

await logIn('admin', { user: 'admin', role: 'root' })
await logIn('ada', { user: 'ada', role: 'app' })
await logIn('billing', { service: 'shop/billing' })
await logIn('eve', { user: 'eve', role: 'app' })
for (const user of ['ada', 'eve']) {
  const device = join(directory, user, 'device')
  const text = await invite(`${user}-device`, { user })
  await (await connect({ endpoints: [first], trust: authority, device, invite: text })).close()
}
await trust.revoke('eve')

await auth.userAdd('tom', { password: 'a long one' })
await auth.userGrantRole('tom', 'app')
const { token } = await auth.authenticate('tom', 'a long one')
writeFileSync(join(directory, 'token'), token)
await command(['login', '--with-token', '--identity', identityFile(directory, 'tom')], token)

await invite('n3', {})
await invite('bob', { user: 'bob', role: 'app' })
await invite('orders', { service: 'shop/orders' })
await (await connect({ invite: await invite('twice', { user: 'kim', role: 'app', uses: 2 }) })).close()
const revoked = await trust.invite({ user: 'joe' })
writeFileSync(inviteFile(directory, 'revoked'), revoked.invite)
await trust.revoke(revoked.number)

await command(['snapshot', 'save', join(directory, 'backup'), '--data-dir', join(directory, 'n1')])
await node.close()
kill()

async function open(name: string, options: NodeOptions): Promise<Node> {
  const member = await openNode({ name, dataDir: join(directory, name), tls: 'on', timeoutMs: 60_000, ...options })
  await member.ready()
  return member
}

async function invite(name: string, options: InviteOptions): Promise<string> {
  const { invite: text } = await trust.invite(options)
  writeFileSync(inviteFile(directory, name), text)
  return text
}

async function logIn(home: string, options: InviteOptions): Promise<void> {
  await command(['login', await invite(home, options), '--identity', identityFile(directory, home)])
}

async function command(args: readonly string[], input?: string): Promise<void> {
  const manifest = new URL(import.meta.resolve('nitrostate/package.json'))
  const { bin } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: { nitrostate: string } }
  const running = promisify(execFile)(process.execPath, [fileURLToPath(new URL(bin.nitrostate, manifest)), ...args])
  running.child.stdin?.end(input)
  await running
}
