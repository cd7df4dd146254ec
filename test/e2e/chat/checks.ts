/** Judges what the users of the chat have heard. */
import { expect, until } from '../harness/index.ts'
import type { User, Visit } from './users.ts'

/** How many further lines of each user must reach each other one in every phase. */
const linesPerPhase = 6

/** The open connection of each user. */
function connectionsOf(users: readonly User[]): Promise<Visit[]> {
  return until('all users are connected', async () => {
    const visits = await Promise.all(users.map(async (user) => (await user.visits()).at(-1)))
    return visits.every((visit) => visit?.isOpen) && visits
  })
}

export async function idsOf(users: readonly User[]): Promise<string[]> {
  return (await connectionsOf(users)).map(({ id }) => id)
}

/** Waits until all have heard lines that all say after this call. So no earlier line can still be on its way. */
export async function hearEachOther(users: readonly User[]): Promise<void> {
  const senders = await connectionsOf(users)
  await until('all users hear each other', async () => {
    for (const user of users) {
      const { heard } = (await user.visits()).at(-1)
      const missing = senders.findIndex(({ id, said }) => (heard[id]?.at(-1) ?? 0) < said + linesPerPhase)
      expect(missing < 0, () => `${user.name} does not hear ${users[missing].name}`)
    }
    return true
  })
}

/** From the first line that a connection has heard of another, it must have heard each line once and in order. Returns their number. */
export async function checkLines(users: readonly User[]): Promise<number> {
  const visits = (await Promise.all(users.map((user) => user.visits()))).flatMap((some, at) =>
    some.map((visit) => ({ ...visit, name: users[at].name })),
  )
  let count = 0
  for (const { name, heard } of visits) {
    for (const [sender, lines] of Object.entries(heard)) {
      const wrong = lines.findIndex((line, at) => line !== lines[0] + at)
      const from = visits.find(({ id }) => id === sender)?.name
      expect(wrong < 0, () => `${name} has heard the lines ${lines.slice(wrong - 1, wrong + 3).join(', ')} of ${from}`)
      count += lines.length
    }
  }
  return count
}

/** A replica that has just started may not be in all lists yet, so this waits. */
export async function seeEachOther(users: readonly User[]): Promise<void> {
  const expected = (await idsOf(users)).toSorted().join()
  for (const user of users) {
    await until(`fetchSockets finds all users for ${user.name}`, async () => {
      const found = await user.who()
      expect(typeof found !== 'string' && found.toSorted().join() === expected, `it finds ${String(found)}`)
      return true
    })
  }
}
