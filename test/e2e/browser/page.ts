/** The page script of the `browser` scenario. It uses the built package as a user's page would. */
import { connect } from 'nitrostate'

declare const location: { readonly search: string; reload(): void }
declare const sessionStorage: { getItem(name: string): string | null; setItem(name: string, value: string): void }

/** The results that the page reports to the test. */
export interface PageResults {
  readonly seen?: string | undefined
  readonly token?: number
  readonly leader?: string
  readonly due?: boolean
  readonly writes?: readonly string[]
  readonly error?: string
}

const parameters = new URLSearchParams(location.search)
const endpoints = [parameters.get('endpoint') ?? '']

async function everything(): Promise<PageResults> {
  await using client = await connect({ endpoints })
  const watch = client.store.watch({ key: 'page/mode' })
  await watch.opened
  await client.store.put('page/mode', 'blue')
  let seen: string | undefined
  for await (const { events } of watch) {
    seen = events[0]?.entry?.text()
    break
  }
  const token = await client.sync.withLock('page', (lock) => lock.token)
  const { leader } = await client.admin.status()
  const due = await new Promise<boolean>((resolve, reject) => {
    client.sync.once({ name: 'tick', cron: '* * * * * *', onError: reject }, () => resolve(true))
  })
  return { seen, token, leader, due }
}

/** Logs in with an invite, then again without it after a reload. */
async function device(): Promise<PageResults | undefined> {
  const before = sessionStorage.getItem('writes')
  const invite = before === null ? (parameters.get('invite') ?? undefined) : undefined
  await using client = await connect({ endpoints, device: 'notes', invite })
  const write = (key: string): Promise<string> =>
    client.store.put(key, '1').then(
      () => 'ok',
      (error: { readonly code?: string }) => String(error.code),
    )
  const writes = [...((JSON.parse(before ?? '[]') as string[]) ?? []), await write('page/x'), await write('other')]
  if (before !== null) return { writes }
  sessionStorage.setItem('writes', JSON.stringify(writes))
  location.reload()
  return undefined
}

const found = await (parameters.has('invite') ? device() : everything()).catch((error: unknown) => ({
  error: String(error),
}))
if (found !== undefined) await fetch('/result', { method: 'POST', body: JSON.stringify(found) })
