/**
 * Looks up the shell completions that come from the cluster or the user's configuration: names of services, endpoints
 * and their flags, programs and environments.
 */
import { Command } from 'commander'
import { wantedPrefix } from '../../platform/runner/codec.ts'
import { endpointName, serviceName } from '../../platform/service/tools.ts'
import { withApp, type AppScope } from '../app.ts'
import { directRoute } from '../call/route.ts'
import { fieldsOf, isSwitch, shapeOf } from '../../platform/service/codec.ts'
import { activePrograms } from '../commands/program.ts'
import type { CliContext } from '../context.ts'
import { localName, readEnvironments } from '../environments.ts'
import {
  callWordsOf,
  commandOf,
  isAlsoCommand,
  withTimeout,
  addCallOptions,
  type CallWords,
} from '../service-shorthand.ts'

type Words = readonly string[]

/** How long a shell waits for its completions. */
const lookupMs = 1_000

/**
 * Returns the candidates that may follow the typed words, or none after a failure or a timeout. Shells expand the
 * candidates, so words with special characters are dropped.
 */
export async function lookUpCompletions(context: CliContext, root: Command, typed: Words): Promise<Words> {
  // Fail at once if the cluster is not running.
  const failFastContext: CliContext = {
    ...context,
    connect: (options) => context.connect({ ...options, failFast: true }),
  }
  const words = await withTimeout(context, lookupMs, () => wordsAfter(failFastContext, root, typed).catch(() => []))
  return [...new Set(words)].filter((word) => /^[\w.:@+/-]+$/.test(word))
}

async function wordsAfter(context: CliContext, root: Command, typed: Words): Promise<Words> {
  if (typed[0] === 'env') return [localName, ...(await readEnvironments(context)).added.map(({ name }) => name)]
  const options = addCallOptions(new Command()).options
  const flags = options.flatMap(({ long }) => long ?? [])
  const call = callWordsOf(typed, root)
  if (call !== undefined && isAlsoCommand(call)) return []
  const ask = async (cliOptions: Words, words: (scope: AppScope) => Promise<Words>): Promise<Words> =>
    withApp(context, await commandOf(context, cliOptions), words)
  if (call?.endpoint !== undefined) return ask(call.cliOptions, (scope) => flagsOf(scope, call))
  if (flags.includes(typed.at(-1) ?? '')) return []
  if (call !== undefined) {
    return ask(call.cliOptions, async (scope) =>
      (await directRoute(scope).describe(call.service)).endpoints.map(({ name }) => name),
    )
  }
  const cliOptions = typed.filter(
    (word, at) => flags.includes(word.split('=', 1)[0] ?? '') || flags.includes(typed[at - 1] ?? ''),
  )
  const [first, verb, ...more] = typed.filter((word) => !word.startsWith('-') && !cliOptions.includes(word))
  if (first === 'program') return ask(cliOptions, (scope) => programWords(scope, verb === 'call', more))
  const names = await ask(cliOptions, servicesOf).catch(() => [])
  return typed.includes('call') ? [...names, ...flags, '--help'] : names
}

/** Completes the name of a program and then, for `program call`, the method. */
async function programWords({ client, timeoutMs }: AppScope, isCall: boolean, [name, method]: Words): Promise<Words> {
  const all = (await activePrograms(client.admin, timeoutMs)).filter(({ methods }) => isCall || methods !== undefined)
  if (name === undefined) return all.map((one) => one.name)
  return isCall && method === undefined ? (all.find((one) => one.name === name)?.methods ?? []) : []
}

/** Returns the names of the registered and the deployed services that the user may see. */
async function servicesOf({ app, client, namespace }: AppScope): Promise<Words> {
  const prefix = wantedPrefix(namespace)
  const lists = await Promise.allSettled([
    app.services().then((all) => all.map(({ name }) => name)),
    client.store
      .range({ prefix, keysOnly: true, consistency: 'committed' })
      .then(({ entries }) => entries.map((entry) => entry.keyText().slice(prefix.length))),
  ])
  return lists.flatMap((list) => (list.status === 'fulfilled' ? list.value : []))
}

async function flagsOf(scope: AppScope, { service, endpoint, inputFlags }: CallWords): Promise<Words> {
  const wanted = endpointName(serviceName(service), endpoint)
  const found = (await directRoute(scope).describe(service)).endpoints.find(({ name }) => name === wanted)
  if (found === undefined || inputFlags.at(-1) === '--json') return []
  const fields = fieldsOf(shapeOf(found.input))
  const { shape } = fields.find(({ name }) => `--${name}` === inputFlags.at(-1)) ?? {}
  if (shape !== undefined && !isSwitch(shape)) return [...shape.choices, ...shape.item().choices].map(String)
  return [...fields.map(({ name }) => `--${name}`), '--json', '--help']
}
