/** Accounts, at most one for each e-mail address. */
import { randomUUID, scrypt, timingSafeEqual } from 'node:crypto'
import type { Store } from 'nitrostate'
import type { Mails } from './mails.ts'
import { settings } from './settings.ts'

export type User = { readonly id: string; readonly name: string }
type Account = { readonly user: User; readonly salt: string; readonly cost: number; readonly hash: string }

const accountsOf = (store: Store) => store.collection<Account>('accounts/')

/** Returns undefined if the address is taken. Of simultaneous sign-ups, on whichever replicas, exactly one succeeds. */
export async function signUp(
  store: Store,
  mails: Mails,
  email: string,
  name: string,
  password: string,
): Promise<User | undefined> {
  const user = { id: randomUUID(), name }
  const [salt, cost] = [randomUUID(), settings.passwordCost]
  const hash = (await hashOf(password, salt, cost)).toString('hex')
  const [accounts, id] = [accountsOf(store), email.toLowerCase()]
  // One transaction, so that no account is without its mail, and no mail without its account.
  const { succeeded } = await store
    .txn()
    .if(accounts.key(id).missing())
    .then(accounts.op.put(id, { user, salt, cost, hash }), mails.added({ to: email, subject: `Welcome, ${name}` }))
    .commit()
  return succeeded ? user : undefined
}

/** Returns undefined if the address or the password is wrong. */
export async function authenticate(store: Store, email: string, password: string): Promise<User | undefined> {
  const account = await accountsOf(store).get(email.toLowerCase())
  if (account === undefined) return undefined
  const { user, salt, cost, hash } = account.value
  return timingSafeEqual(await hashOf(password, salt, cost), Buffer.from(hash, 'hex')) ? user : undefined
}

function hashOf(password: string, salt: string, cost: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    scrypt(password, salt, 32, { cost, maxmem: 2048 * cost }, (error, hash) => (error ? reject(error) : resolve(hash)))
  })
}
