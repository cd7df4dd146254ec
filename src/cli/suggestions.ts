/**
 * Translates command lines of etcdctl, Consul, redis-cli and the shell into `nitrostate` commands, which the CLI
 * suggests after a usage error. A suggestion is never run, because a guess must not write anything. Users paste
 * suggestions, so a suggestion never deletes more than the typed command would.
 */

type Words = readonly string[]

/** A parsed command line: words, and flags without their dashes. */
interface ParsedArgs {
  readonly words: Words
  readonly flags: ReadonlyMap<string, string>
}

/** Makes the equivalent command line from the words after the command and all flags; undefined if there is none. */
type Rule = (words: Words, flags: ParsedArgs['flags']) => Words | undefined

/** Flags with a value, and their equivalents here. Flags without an equivalent are dropped. */
const valueFlags: Readonly<Record<string, (value: string) => Words>> = {
  limit: (value) => ['--limit', value],
  rev: (value) => ['--rev', value],
  lease: (value) => ['--lease', value],
  ttl: (value) => ['--ttl', value],
  'sort-by': (value) => ['--sort', value.toLowerCase().replace('modify', 'mod')],
  order: (value) => (/^desc/i.test(value) ? ['--reverse'] : []),
  consistency: (value) => ['--consistency', value.startsWith('l') ? 'linearizable' : 'committed'],
  w: (value) => ['-o', /json/.test(value) ? 'json' : 'table'],
  'write-out': (value) => ['-o', /json/.test(value) ? 'json' : 'table'],
  endpoints: (value) => ['--endpoints', value.replaceAll(/https?:\/\//g, '')],
  ...Object.fromEntries(['peer-urls', 'id', 'key', 'type'].map((name) => [name, () => []])),
}

/** Flags without a value, and their equivalents here. */
const booleanFlags: Readonly<Record<string, Words>> = {
  'keys-only': ['--keys-only'],
  keys: ['--keys-only'],
  'count-only': ['--count'],
  'print-value-only': ['-o', 'value'],
  'prev-kv': ['--prev'],
  cluster: ['--cluster'],
  once: ['--once'],
  ...Object.fromEntries(
    ['prefix', 'from-key', 'recurse', 'physical', 'interactive', 'i', 'dev', 'l', 'hex', 'detailed'].map((name) => [
      name,
      [],
    ]),
  ),
}

/** Translates the typed flags that are listed in `names`, and `--endpoints`. */
function translateFlags(flags: ParsedArgs['flags'], ...names: Words): Words {
  return [...names, 'endpoints'].flatMap((name) => {
    const value = flags.get(name)
    return value === undefined ? [] : (valueFlags[name]?.(value) ?? booleanFlags[name] ?? [])
  })
}

const isRange = (flags: ParsedArgs['flags']): boolean =>
  ['prefix', 'recurse', 'from-key'].some((name) => flags.has(name))

/** The selected keys, in the form that `watch` and `range` take. Undefined if two ways to select keys are mixed. */
function keysOf(words: Words, flags: ParsedArgs['flags']): Words | undefined {
  const [key, end] = words
  if (isRange(flags)) {
    if (end !== undefined) return undefined
    return key === '' ? [] : [flags.has('from-key') ? '--start' : '--prefix', key ?? 'KEY']
  }
  if (end === undefined) return key === undefined || key === '' ? [] : [key]
  // Two keys in the wrong order are no range, so they were meant as separate keys.
  return key === undefined || key >= end ? undefined : [...(key === '' ? [] : ['--start', key]), '--end', end]
}

const readFlags = ['rev', 'consistency', 'w', 'write-out']
const rangeFlags = [...readFlags, 'limit', 'sort-by', 'order', 'keys-only', 'keys', 'count-only', 'print-value-only']

const get: Rule = (words, flags) => {
  if (!isRange(flags) && words.length < 2) return ['get', ...words, ...translateFlags(flags, ...readFlags)]
  const keys = keysOf(words, flags)
  return keys && ['range', ...keys, ...translateFlags(flags, ...rangeFlags)]
}

/**
 * A missing or empty key, for example from an unset shell variable, becomes a placeholder. Of several keys only the first is used, because
 * some programs delete the keys one by one, and others delete the range between them.
 */
const del: Rule = ([key = '', ...more], flags) => {
  if (!isRange(flags)) return ['del', key === '' ? 'KEY' : key, ...translateFlags(flags)]
  if (more.length > 0) return undefined
  const isStart = flags.has('from-key') && key !== ''
  return ['del', isStart ? '--start' : '--prefix', key === '' ? 'PREFIX' : key, ...translateFlags(flags)]
}

const watch: Rule = (words, flags) => {
  const keys = keysOf(words, flags)
  return keys && ['watch', ...keys, ...translateFlags(flags, 'rev', 'prev-kv')]
}

/** Words of an unquoted value are joined to one value. */
const put: Rule = ([key = 'KEY', ...value], flags) => [
  'put',
  key,
  ...(value.length === 0 ? [] : [value.join(' ')]),
  ...translateFlags(flags, 'lease', 'ttl', 'prev-kv'),
]

/** A rule for a command that has another name here. */
const alias =
  (...command: Words): Rule =>
  (words, flags) => [...command, ...words, ...translateFlags(flags, 'cluster', 'once')]

/** Like {@link alias}, but drops the words after the command. */
const aliasWithoutArgs =
  (...command: Words): Rule =>
  (_words, flags) => [...command, ...translateFlags(flags, 'cluster')]

const address = (flags: ParsedArgs['flags']): string =>
  (flags.get('peer-urls') ?? 'HOST:PORT').replace(/^https?:\/\//, '')

const underLock: Rule = ([name, ...command]) =>
  name === undefined || name === '--' ? undefined : ['lock', name, '--', ...command]

/** The option for a time to live. It is at least a second, because a cluster keeps no key for less. */
const ttlOf = (amount = '', unit: 's' | 'ms'): Words => [
  '--ttl',
  !/^[1-9]\d*$/.test(amount) ? 'TIME' : unit === 'ms' && amount.length < 4 ? '1s' : `${amount}${unit}`,
]

const save: Rule = ([file = 'backup.snap'], flags) => ['snapshot', 'save', file, ...translateFlags(flags)]

/** Subcommands of command groups, and their names here. `usage-errors.ts` knows the verbs that all groups share. */
const synonyms: Readonly<Record<string, string>> = {
  'invite list': 'trust invites',
  'lease create': 'lease grant',
  'lease delete': 'lease revoke',
  'service list': 'services',
  'service logs': 'logs',
  'service ls': 'services',
  'service status': 'services',
  'trust list': 'trust invites',
  'user grant': 'user grant-role',
  'user revoke': 'user revoke-role',
  'role grant': 'role grant-permission',
  'role revoke': 'role revoke-permission',
}

/** Turns a Redis pattern into a prefix: the part before the first wildcard. */
const prefixOf = (pattern = '*'): Words => (/^[*?[]/.test(pattern) ? [] : [pattern.replace(/[*?[].*/s, '')])

/** The rules by the first words of a command line. The longest match is used. */
const rules: Readonly<Record<string, Rule>> = {
  // etcdctl
  get,
  del,
  watch,
  put,
  txn: aliasWithoutArgs('txn'),
  lock: underLock,
  elect: ([name = ''], flags) => (flags.has('l') ? ['observe', name] : undefined),
  compaction: alias('compact'),
  defrag: aliasWithoutArgs('status'),
  alarm: aliasWithoutArgs('status'),
  endpoint: aliasWithoutArgs('status'),
  'endpoint status': aliasWithoutArgs('status'),
  'endpoint health': aliasWithoutArgs('health'),
  'endpoint hashkv': aliasWithoutArgs('hash'),
  'lease timetolive': (words, flags) => ['lease', 'ttl', ...words, ...(flags.has('keys') ? ['--keys'] : [])],
  'lease keep-alive': alias('lease', 'keep'),
  'member add': ([name = 'NAME'], flags) => ['member', 'add', name, address(flags)],
  'member update': ([name = 'NAME'], flags) => ['member', 'update', name, address(flags)],
  'move-leader': alias('transfer'),
  'snapshot status': alias('snapshot', 'verify'),
  'make-mirror': aliasWithoutArgs('export'),
  check: aliasWithoutArgs('bench', 'put'),
  version: () => ['--version'],
  // Consul
  'kv get': get,
  'kv put': put,
  'kv delete': del,
  'kv export': alias('export'),
  'kv import': alias('import'),
  members: aliasWithoutArgs('member', 'list'),
  'operator raft list-peers': aliasWithoutArgs('member', 'list'),
  'operator raft remove-peer': (_words, flags) => ['member', 'remove', flags.get('id') ?? 'NAME'],
  'operator raft transfer-leader': aliasWithoutArgs('transfer'),
  'force-leave': alias('member', 'remove'),
  'snapshot inspect': alias('snapshot', 'verify'),
  agent: aliasWithoutArgs('dev'),
  info: aliasWithoutArgs('status'),
  // redis-cli
  set: ([key = '', value = '', ...more]) => {
    const at = more.findIndex((word) => /^(?:ex|px)$/i.test(word))
    const ttl = at < 0 ? [] : ttlOf(more[at + 1], /^ex$/i.test(more[at] ?? '') ? 's' : 'ms')
    // Setting a key only if it is absent, for a limited time, is a lock.
    return more.some((word) => /^nx$/i.test(word)) ? ['lock', key, ...ttl] : ['put', key, value, ...ttl]
  },
  setex: ([key = '', seconds = '', value = '']) => ['put', key, value, ...ttlOf(seconds, 's')],
  setnx: ([key = '']) => ['lock', key],
  mget: ([key = '']) => ['get', key],
  exists: ([key = '']) => ['get', key],
  unlink: del,
  keys: ([pattern]) => ['range', ...prefixOf(pattern), '--keys-only'],
  scan: aliasWithoutArgs('range', '--keys-only'),
  dbsize: aliasWithoutArgs('range', '--count'),
  flushall: aliasWithoutArgs('del', '--all'),
  flushdb: aliasWithoutArgs('del', '--all'),
  expire: ([key = '', seconds = '']) => ['put', key, 'VALUE', ...ttlOf(seconds, 's')],
  ttl: ([key = '']) => ['get', key, '-o', 'json'],
  subscribe: alias('watch'),
  psubscribe: ([pattern]) => ['watch', ...prefixOf(pattern).flatMap((prefix) => ['--prefix', prefix])],
  publish: alias('put'),
  monitor: aliasWithoutArgs('watch'),
  ping: aliasWithoutArgs('health'),
  // Common first guesses
  ls: ([prefix]) => ['range', ...(prefix === undefined ? [] : [prefix])],
  list: ([prefix]) => ['range', ...(prefix === undefined ? [] : [prefix])],
  rm: del,
  remove: del,
  delete: del,
  backup: save,
  'snapshot create': save,
  restore: () => ['snapshot', 'restore', '--help'],
  ...Object.fromEntries(['init', 'up'].map((name) => [name, () => ['dev']])),
  start: ([name]) => (name === undefined ? ['dev'] : ['service', 'start', name]),
  'service restart': ([name = 'NAME']) => ['service', 'update', name, '--restart'],
  'service rollback': ([name = 'NAME', release = 'RELEASE']) => ['service', 'update', name, '--to', release],
  ...Object.fromEntries(Object.entries(synonyms).map(([typed, here]) => [typed, alias(...here.split(' '))])),
}

/** Commands that can read an old revision. */
const atRevision: ReadonlySet<string | undefined> = new Set(['get', 'range', 'watch', 'history'])

/** Whether command lines of other programs begin with this word. */
export function isForeignCommand(word: string): boolean {
  return Object.keys(rules).some((words) => words.split(' ', 1)[0] === word.toLowerCase())
}

/** The equivalent of a typed command line; undefined if no rule matches, or if the equivalent is the typed line itself. */
export function suggestionFor(args: Words): Words | undefined {
  if (args.length === 1 && (args[0] === '-v' || args[0] === '-version')) return ['--version']
  const short = args.map((word) => word.replace(/^--revision(?==|$)/, '--rev'))
  if (atRevision.has(args[0]) && short.some((word, at) => word !== args[at])) return suggestionFor(short) ?? short
  // These are no rules, because the first word of a rule cannot be the shorthand for a service.
  if (args.length === 1 && args[0] === 'quota') return ['config', 'cluster']
  if (args[0] === 'whoami' && (args[1] ?? '-').startsWith('-')) return ['trust', ...args]
  const typed = parseForeignArgs(args)
  if (typed === undefined) return undefined
  const { words, flags } = typed
  for (let length = Math.min(3, words.length); length > 0; length--) {
    const name = words.slice(0, length).join(' ').toLowerCase()
    if (!Object.hasOwn(rules, name)) continue
    const line = rules[name]?.(words.slice(length), flags)
    const isSame = line?.length === args.length && line.every((word, at) => word === args[at])
    return isSame ? undefined : line
  }
  return undefined
}

/**
 * Parses a command line. Returns undefined if it has a flag that none of the other tools has, since the mistake is then
 * of another kind.
 */
function parseForeignArgs(args: Words): ParsedArgs | undefined {
  const words: string[] = []
  const flags = new Map<string, string>()
  for (let at = 0; at < args.length; at++) {
    const [, name = '', value] = /^--?([a-z][a-z-]*)(?:=(.*))?$/s.exec(args[at] ?? '') ?? []
    if (name === '') words.push(args[at] ?? '')
    else if (Object.hasOwn(valueFlags, name)) flags.set(name, value ?? args[++at] ?? '')
    else if (Object.hasOwn(booleanFlags, name)) {
      if (value !== 'false') flags.set(name, '')
      // `--prefix=config/`: in those programs this flag has no value, but the intention is clear.
      if (value !== undefined && !/^(?:true|false)$/.test(value)) words.push(value)
    } else return undefined
  }
  return { words, flags }
}
