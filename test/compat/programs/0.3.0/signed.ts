/**
 * An encrypted BFT cluster with two operators, a rate of fuel and required signatures: `signed.js MODE DIRECTORY ADDRESS...`.
 *
 *   kill   writes, keeps a receipt, closes half of the members, and is killed with the others
 *   read   verifies the receipt, prints what is stored, and goes on working
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'nitrostate'
import { verifyDraw } from 'nitrostate/draws'
import { verifyReceipt } from 'nitrostate/receipts'
import { closeMembers, kill, neverFlush, openMembers } from '../0.2.0/engine/members.ts'
import { print, printVarying, until } from '../0.2.0/engine/output.ts'
import { command } from './command.ts'
import { outcomeOf } from './outcome.ts'
import { initialized } from './state/programs.ts'

const [mode = '', directory = '', ...addresses] = process.argv.slice(2)
mkdirSync(directory, { recursive: true })
process.chdir(directory)
const identity = join(directory, 'ada.json')
const asAda = '--identity ada.json --timeout 1m'
const timeoutMs = 60_000

if (mode === 'kill') writeFileSync('founder.public', await command('trust operator-key founder.key'))
const members = await openMembers(directory, addresses, {
  consensus: 'bft',
  tls: 'on',
  foundingSecret: '0123456789abcdef'.repeat(4),
  operator: readFileSync('founder.public', 'utf8'),
  sizes: neverFlush,
})
const [node] = members
await (mode === 'kill' ? write() : read())
await closeMembers(members)

async function write(): Promise<void> {
  const { invite } = await node.trust.invite({ user: 'ada', role: 'root' })
  await command(`login ${invite} --identity ada.json`)
  await until('there is a key of draws', async () => (await outcomeOf(node.draws.key())) === 'accepted')
  writeFileSync('draws.public', await node.draws.key())
  await command(`member fuel 500M --operator-key founder.key ${asAda}`)
  await command(`auth require-signatures --operator-key founder.key ${asAda}`)
  await decide('operators', `--add-operator bob=${await command('trust operator-key bob.key')}`)
  await command(`trust proposal submit operators ${asAda}`)
  await decide('fuel', '--fuel 600M')

  await command(`put orders/7 paid --verify --receipt receipt ${asAda}`)
  const client = await connect({ identity, verify: true, timeoutMs })
  await client.admin.deployProgram('initialized', initialized)
  await (await client.store.doc('note')).change((doc) => doc.register('price').set(1.5)).anchored()
  await Promise.all(members.slice(2).map((member) => member.close()))
  kill()
}

/** Writes a proposal that both operators have signed. */
async function decide(file: string, change: string): Promise<void> {
  await command(`trust proposal create ${file} ${change} --operator-key founder.key ${asAda}`)
  await command(`trust proposal sign ${file} --operator-key bob.key`)
}

async function read(): Promise<void> {
  const { clusterId } = node.status()
  const { user, epoch, program, method, index, signers } = verifyReceipt(readFileSync('receipt'), { clusterId })
  print('the stored receipt', { user, epoch, program, method })
  printVarying('its place', { index, signers })

  let receipt: Uint8Array = new Uint8Array()
  await using client = await connect({ identity, timeoutMs, verify: { onReceipt: (newest) => (receipt = newest) } })
  print('order', (await client.store.get('orders/7'))?.text())
  print('a new receipt is for', verifyReceipt(receipt, { clusterId, minEpoch: epoch }).user)
  print(
    'operators',
    (await client.admin.status()).operators?.map(({ name }) => name),
  )
  print('document', (await (await client.store.doc('note')).read()).value())
  print('module', await client.programs.call('initialized', 'read', {}))
  print(
    'a draw fits the key',
    verifyDraw(readFileSync('draws.public', 'utf8'), 'prize', await client.draws.draw('prize')),
  )
  print('a signed put', await outcomeOf(client.store.put('orders/8', 'open')))
  print('an unsigned put', await outcomeOf(node.store.put('orders/8', 'paid')))
  print('fuel', (await client.admin.fuel()).rate)
  await command(`trust proposal submit fuel ${asAda}`)
  print('fuel after the stored proposal', (await client.admin.fuel()).rate)
  print(
    'evidence',
    members.flatMap((member) => member.status().evidence ?? []),
  )
}
