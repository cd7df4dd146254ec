/** Tries the credentials of `issue.ts` at a running cluster, and prints what each allows: `use.js read DIRECTORY ADDRESS...`. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls, createServer } from 'node:tls'
import type { TLSSocket } from 'node:tls'
import { NitroError, connect, ownerOf } from 'nitrostate'
import { print } from '../engine/output.ts'
import { identityFile, inviteFile } from './files.ts'

const [, directory = '', ...endpoints] = process.argv.slice(2)
const trust = readFileSync(join(directory, 'authority'), 'utf8')
const token = readFileSync(join(directory, 'token'), 'utf8')
const common = { endpoints, timeoutMs: 60_000, connectTimeoutMs: 60_000 }

await printRecords()
for (const home of ['admin', 'ada', 'billing', 'eve']) {
  await printRights(`identity of ${home}`, { identity: identityFile(directory, home) })
}
for (const user of ['ada', 'eve']) {
  await printRights(`device of ${user}`, { trust, device: join(directory, user, 'device') })
}
await printRights('token', { trust, token })
await printRights('password', { trust, user: 'tom', password: 'a long one' })
await printRights('no login', { trust })
for (const name of ['ada', 'revoked', 'bob', 'bob', 'twice', 'twice', 'billing', 'orders']) {
  await printRights(`invite ${name}`, { invite: readFileSync(inviteFile(directory, name), 'utf8') })
}
await printCallers()

async function printRecords(): Promise<void> {
  await using owner = await connect({ owner: await ownerOf(join(directory, 'n1')), ...common })
  print('the authority is the same', (await owner.trust.status()).trust === trust)
  const invites = (await owner.trust.invites()).toSorted((a, b) => a.number - b.number)
  for (const { kind, name, uses, used, state } of invites) print('listed invite', { kind, name, uses, used, state })
  for (const user of await owner.auth.userList()) print(`roles of ${user}`, (await owner.auth.userGet(user)).roles)
  print('plain text is refused', (await owner.trust.status()).isRequired)
}

async function printRights(what: string, options: Parameters<typeof connect>[0]): Promise<void> {
  try {
    await using client = await connect({ ...options, ...common })
    print(what, {
      user: client.identity?.user,
      writesApp: await outcomeOf(client.store.put('app/mode', 'blue')),
      readsShop: await outcomeOf(client.store.get('shop/mode')),
      writesShop: await outcomeOf(client.store.put('shop/mode', 'open')),
      listsInvites: await outcomeOf(client.trust.invites()),
    })
  } catch (error) {
    print(what, codeOf(error))
  }
}

/** A service with a new certificate accepts a connection from a service with a stored one, and asks the cluster about its callers. */
async function printCallers(): Promise<void> {
  await using orders = await connect({ invite: readFileSync(inviteFile(directory, 'orders'), 'utf8'), ...common })
  await using billing = await connect({ identity: identityFile(directory, 'billing'), ...common })
  if (orders.identity === undefined || billing.identity === undefined) throw new Error('a service has no identity')
  const server = createServer(orders.identity.server()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const caller = connectTls({ host: '127.0.0.1', port, ...billing.identity.client('shop/orders') })
  const [socket] = (await once(server, 'secureConnection')) as [TLSSocket]
  for (const shown of [socket, token]) {
    const { user } = await orders.auth.who(shown)
    print(`the caller ${user} may write shop/mode`, await orders.auth.allows(user, 'write', 'shop/mode'))
  }
  for (const end of [caller, socket]) end.resume().end()
  server.close()
}

function outcomeOf(request: Promise<unknown>): Promise<string> {
  return request.then(() => 'yes', codeOf)
}

function codeOf(error: unknown): string {
  if (error instanceof NitroError) return error.code
  throw error
}
