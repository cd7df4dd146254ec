/** The words that only the cluster or the person's files know. */
import { Command } from 'commander'
import { wantedPrefix } from '../../platform/runner/codec.ts'
import { endpointName, serviceName } from '../../platform/service/tools.ts'
import { withApp, type Guest } from '../app.ts'
import { describe } from '../call/calling.ts'
import { fieldsOf, isSwitch, shapeOf } from '../../platform/service/codec.ts'
import { programsIn } from '../commands/program.ts'
import type { CliContext } from '../context.ts'
import { localName, readEnvironments } from '../environments.ts'
import { callWordsOf, commandOf, inTime, usesCall, type CallWords } from '../service-words.ts'

type Words = readonly string[]

/** How long a shell waits for its completions. */
const lookupMs = 1_000

/** What may follow the typed words; nothing after any failure, or a second. Shells expand what they get, so only plain words are given. */
export async function askedWords(context: CliContext, root: Command, typed: Words): Promise<Words> {
  // Nobody waits for a cluster that is not running.
  const hasty: CliContext = { ...context, connect: (options) => context.connect({ ...options, failFast: true }) }
  const words = await inTime(context, lookupMs, () => wordsAfter(hasty, root, typed).catch(() => []))
  return [...new Set(words)].filter((word) => /^[\w.:@+/-]+$/.test(word))
}

async function wordsAfter(context: CliContext, root: Command, typed: Words): Promise<Words> {
  if (typed[0] === 'env') return [localName, ...(await readEnvironments(context)).added.map(({ name }) => name)]
  const options = usesCall(new Command()).options
  const flags = options.flatMap(({ long }) => long ?? [])
  const call = callWordsOf(typed, root)
  const ask = async (ours: Words, words: (guest: Guest) => Promise<Words>): Promise<Words> =>
    withApp(context, await commandOf(context, ours), words)
  if (call?.endpoint !== undefined) return ask(call.ours, (guest) => flagsOf(guest, call))
  if (flags.includes(typed.at(-1) ?? '')) return []
  if (call !== undefined) {
    return ask(call.ours, async (guest) => (await describe(guest, call.service)).endpoints.map(({ name }) => name))
  }
  const ours = typed.filter(
    (word, at) => flags.includes(word.split('=', 1)[0] ?? '') || flags.includes(typed[at - 1] ?? ''),
  )
  const [first, verb, ...more] = typed.filter((word) => !word.startsWith('-') && !ours.includes(word))
  if (first === 'program') return ask(ours, (guest) => programWords(guest, verb === 'call', more))
  const names = await ask(ours, servicesOf).catch(() => [])
  return typed.includes('call') ? [...names, ...flags, '--help'] : names
}

/** Names of programs, and for a call then the methods. */
async function programWords({ client, timeoutMs }: Guest, isCall: boolean, [name, method]: Words): Promise<Words> {
  const all = (await programsIn(client.admin, timeoutMs)).filter(({ methods }) => isCall || methods !== undefined)
  if (name === undefined) return all.map((one) => one.name)
  return isCall && method === undefined ? (all.find((one) => one.name === name)?.methods ?? []) : []
}

/** Those that run, and those that are wanted, as far as the user may see them. */
async function servicesOf({ app, client, namespace }: Guest): Promise<Words> {
  const prefix = wantedPrefix(namespace)
  const lists = await Promise.allSettled([
    app.services().then((all) => all.map(({ name }) => name)),
    client.store
      .range({ prefix, keysOnly: true, consistency: 'committed' })
      .then(({ entries }) => entries.map((entry) => entry.keyText().slice(prefix.length))),
  ])
  return lists.flatMap((list) => (list.status === 'fulfilled' ? list.value : []))
}

async function flagsOf(guest: Guest, { service, endpoint, theirs }: CallWords): Promise<Words> {
  const wanted = endpointName(serviceName(service), endpoint)
  const found = (await describe(guest, service)).endpoints.find(({ name }) => name === wanted)
  if (found === undefined || theirs.at(-1) === '--json') return []
  const fields = fieldsOf(shapeOf(found.input))
  const { shape } = fields.find(({ name }) => `--${name}` === theirs.at(-1)) ?? {}
  if (shape !== undefined && !isSwitch(shape)) return [...shape.choices, ...shape.item().choices].map(String)
  return [...fields.map(({ name }) => `--${name}`), '--json', '--help']
}
