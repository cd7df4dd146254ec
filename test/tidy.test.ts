/**
 * The house rules as a test, so that nobody has to remember them in a review.
 * Every message names a place and what to do there.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { headingsOf } from '../scripts/api/outline.ts'
import { errorCodes, metricTable } from '../base/index.ts'
import { exportedByPackage } from './exports.ts'
import type { Declared } from './exports.ts'
import type { Source } from './sources.ts'
import {
  at,
  findings,
  lineAt,
  linesOf,
  listFiles,
  markdown,
  proseAndCode,
  readSource,
  root,
  typescript,
} from './sources.ts'

const engines = ['base', 'consensus', 'crdt', 'execution', 'net']
const product = typescript().filter(({ path }) => [...engines, 'src'].some((folder) => path.startsWith(`${folder}/`)))
const self = 'test/tidy.test.ts'
const written = proseAndCode().filter(({ path }) => path !== self)

describe('words', () => {
  test('what is not done stands in docs/known-limitations.md, not in a note', () => {
    expect(findings(written, /\b(?:TODO|FIXME|XXX|HACK)\b/, 'do it now, or describe it as a limitation')).toEqual([])
  })

  test('nothing is told about machines or trackers the project was written on', () => {
    const advice = 'say it without naming a tracker, a registry or a path of one machine'
    expect(findings(written, /\bissue #?\d|\bPR #\d|\bpull request #\d/i, advice)).toEqual([])
    const notIgnoreFile = written.filter(({ path }) => path !== '.gitignore')
    expect(findings(notIgnoreFile, /(?:^|[^\w.$}-])\/(?:work|tmp|home|root)\//, advice)).toEqual([])
  })

  test('no file names the host that packages were fetched from', () => {
    const lock = readSource('package-lock.json')
    const advice = 'remove the host, the public registry is the default'
    expect(findings([...written, lock], /"resolved": "https?:|\bregistry\.[a-z]+\.|^registry\s*=/, advice)).toEqual([])
  })
})

/** The files that may look into the text of an error. */
const matchesMessages = [
  // The runtime, a library or another program has worded these messages.
  'base/system.ts',
  'execution/keys/stack-overflow.ts',
  'net/sockets/tls.ts',
  'src/cli/commands/copy-to-etcd.ts',
  'src/cli/unreachable.ts',
  'src/platform/gateway/etcd/services/lease.ts',
  'src/platform/service/nats/connection.ts',
  'src/platform/service/adapters/packages.ts',
  'src/platform/service/config/validate.ts',
  'src/platform/service/nats/dial.ts',
  'src/platform/service/records/postgres/errors.ts',
  'src/platform/service/records/postgres/failover.ts',
  'src/server/parse-json.ts',
  'src/disk/adapters/level.ts',
  'src/store/collections/format.ts',
  // This looks only for characters to escape.
  'net/grpc/rpc-error.ts',
  // These get our own errors without the detail that they need.
  'src/cli/revert/run.ts',
  'src/cli/shared-options.ts',
  'src/server/explain.ts',
  'src/testing/cluster/member.ts',
]

describe('code', () => {
  test('types are not switched off', () => {
    const code = typescript().filter(({ path }) => path !== self)
    const hole = /^(?!\s*(?:\*|\/\/|\/\*)).*(?:(?::|\bas|[<,|&]) any\b(?!\s[a-z])|<any\b|\bany\[\]|\bany>)/
    expect(findings(code, hole, 'use unknown and narrow it')).toEqual([])
    expect(findings(code, /@ts-(?:ignore|nocheck|expect-error)|(?:ox|es)lint-disable/, 'satisfy the check')).toEqual([])
  })

  test('what a chunk, page, block or window holds is a parameter, so that tests can make it small', () => {
    const folders = ['crdt/', 'execution/', 'net/', 'src/replica/', 'src/disk/']
    // What a format holds at most is a promise to others, not a capacity.
    const structures = product.filter(
      ({ path }) => folders.some((folder) => path.startsWith(folder)) && !path.endsWith('/format.ts'),
    )
    const what = '(?:chunk|page|block|piece|part|window|segment|leaf|node|slice|batch)s?'
    const holds = '(?:Size|Bytes|Rows|Records|Keys|Events|Units|Entries|Chunks|Shift|Max|Kept)'
    const fixed = new RegExp(`^(?:export )?const (?:fanOut|${what}(?:Target)?${holds}(?:Min|Max)?)\\b.* = [-(\\d]`)
    const advice = 'take it as an argument with this default, see docs/internals/capacities.md'
    expect(findings(structures, fixed, advice)).toEqual([])
  })

  test('errors are told apart by their codes and details, not by their messages', () => {
    const message = String.raw`(?:\b(?:message|reason)|\b(?:messageOf|reasonOf)\(\w+\)|\bString\(error\))`
    const searched = String.raw`${message}\??\.(?:includes|startsWith|endsWith|indexOf|match|matchAll|search)\(`
    const tested = String.raw`\.(?:test|exec)\([\w.?]*${message}\)`
    const compared = String.raw`\berror\.message [!=]== `
    const matching = new RegExp([searched, tested, compared].join('|'))
    const others = product.filter(({ path }) => !matchesMessages.includes(path))
    expect(findings(others, matching, 'give the error a detail where it is thrown, and test that')).toEqual([])
    const needless = matchesMessages.filter((path) => !matching.test(readSource(path).text))
    expect(needless, 'take these files off the list').toEqual([])
  })

  test('the stores for other frameworks take their time from the store that they are given', () => {
    const stores = product.filter(({ path }) => path.startsWith('src/integrations/'))
    const live = /\bsystem(?:Clock|Scheduler)\b|\bDate\.now\b|\bnew Date\(\)/
    expect(findings(stores, live, 'use timeOf(store), which is virtual on a simulated cluster')).toEqual([])
  })

  test('pauses are doubled in one place', () => {
    // The simulated networks imitate the retransmissions of TCP.
    const others = product.filter(({ path }) => path !== 'base/backoff.ts' && !path.startsWith('net/memory/'))
    const delay = String.raw`[\w.]*(?:[pP]ause|[wW]ait|[rR]etry|[dD]elay)Ms\b`
    const doubled = new RegExp(
      String.raw`${delay} \*= 2\b|Math\.min\(.*(?:\b2 \* ${delay}|${delay} \* 2\b|Ms\S* \* 2 \*\*)`,
    )
    expect(findings(others, doubled, 'use Backoff or backoffMs of base/backoff.ts')).toEqual([])
  })

  test('the bytes of files and bodies become text in one place', () => {
    const advice = 'use decodeInput of src/text, or text and strictText of base for stored UTF-8'
    const others = product.filter(({ path }) => path !== 'src/text/decoder.ts' && !path.startsWith('src/testing/'))
    const marks =
      /getBOMEncoding|[(,=?:] ?'(?:utf-?16|ucs-?2)|\bswap16\b|0xfeff\b|0xef\b.*0xbb\b|0xff\b.*0xfe\b|\/\^\\ufeff/i
    expect(findings(others, marks, advice)).toEqual([])
    // These decode what is stored or sent as UTF-8.
    expect(
      others.filter(({ text }) => /\bnew (?:Text|String)Decoder\(/.test(text)).map(({ path }) => path),
      advice,
    ).toEqual([
      'base/bytes.ts',
      'src/bullmq/program/storage.ts',
      'src/platform/gateway/yjs/hocuspocus-messages.ts',
      'src/platform/runner/state/values.ts',
      'src/store/collections/format.ts',
      'src/sync/names.ts',
    ])
  })

  test('only the command line prints', () => {
    // In a browser, the console is the only place for the warnings of base/system.ts.
    const silent = product.filter(({ path }) => path !== 'base/system.ts' && !path.startsWith('src/cli/'))
    const prints = /^(?!\s*(?:\*|\/\/|\/\*)).*\bconsole\.\w+\(/
    expect(findings(silent, prints, 'return data, throw a NitroError or take a Logger')).toEqual([])
  })

  test('everything that users can import says what it does', () => {
    const exported = exportedByPackage()
    expect(exported.length).toBeGreaterThan(300)
    expect(exported.flatMap(undocumented)).toEqual([])
  })
})

/** What is missing at the declaration of a symbol; an overload shares the comment of the first. */
function undocumented({ path, name }: Declared): string[] {
  const source = readSource(path)
  const lines = linesOf(source)
  const declares = new RegExp(`^export .*\\b(?:function\\*?|class|const|let|interface|type|enum) ${name}\\b`)
  const i = lines.findIndex((line) => declares.test(line))
  return isEndOfDocComment(lines, i - 1) ? [] : [`${at(source, i)} give ${name} a doc comment: /** what it does */`]
}

function isEndOfDocComment(lines: readonly string[], end: number): boolean {
  if (!lines[end]?.trimEnd().endsWith('*/')) return false
  for (let i = end; i >= 0; i--) {
    const line = lines[i]?.trim() ?? ''
    if (line.startsWith('/**')) return true
    if (line.startsWith('/*') || (!line.startsWith('*') && i !== end)) return false
  }
  return false
}

describe('reference pages', () => {
  test('docs/reference/errors.md has one row for each error code', () => {
    const rows = Object.entries(errorCodes).map(
      ([code, { retryable, executed, summary }]) =>
        `| \`${code}\` | ${retryable ? 'yes' : 'no'} | ${executed} | ${summary} |`,
    )
    expect(rowDifferences('docs/reference/errors.md', rows, 'base/errors.ts')).toEqual([])
  })

  test('docs/reference/metrics.md has one row for each metric', () => {
    const rows = Object.entries(metricTable).map(([name, [kind, help]]) => `| \`${name}\` | ${kind} | ${help} |`)
    expect(rowDifferences('docs/reference/metrics.md', rows, 'base/ports/metrics.ts')).toEqual([])
  })

  test('docs/reference/cli.md names every flag, and no flag that does not exist', () => {
    const flagText = /['"`](?:-\w, )?(--[a-z][a-z0-9-]*)/g
    const declaring = product.filter(({ path }) => path.startsWith('src/cli/') || path === 'src/server/settings.ts')
    const page = readSource('docs/reference/cli.md')
    const known = new Set(['--help', '--version', '--'])
    const missing = declaring.flatMap((source) =>
      linesOf(source).flatMap((line, i) =>
        [...line.matchAll(flagText)].flatMap(([, flag = '']) => {
          known.add(flag)
          return new RegExp(`${flag}(?![a-z0-9-])`).test(page.text)
            ? []
            : [`${at(source, i)} describe ${flag} in ${page.path}`]
        }),
      ),
    )
    expect(missing).toEqual([])
    const unknown = linesOf(page).flatMap((line, i) =>
      [...line.matchAll(/(?<![\w-])--[a-z][a-z0-9-]*/g)].flatMap(([flag]) =>
        known.has(flag) ? [] : [`${at(page, i)} no command declares ${flag}, remove it`],
      ),
    )
    expect(unknown).toEqual([])
  })
})

/** What is wrong with a page whose table rows that begin with code must be exactly `rows`, in any order. */
function rowDifferences(path: string, rows: readonly string[], table: string): string[] {
  const page = readSource(path)
  const present = linesOf(page).map((line) => line.replace(/\s+/g, ' ').trim())
  const missing = rows.filter((row) => !present.includes(row)).map((row) => `${path}:1 add this row: ${row}`)
  const foreign = present.flatMap((line, i) =>
    line.startsWith('| `') && !rows.includes(line) ? [`${at(page, i)} ${table} has no such row: ${line}`] : [],
  )
  return [...missing, ...foreign]
}

describe('pages', () => {
  test('a page has one title', () => {
    const wrong = markdown().flatMap((page) => {
      const titles = outsideFences(page).flatMap(([line, i]) => (line.startsWith('# ') ? [i] : []))
      if (titles.length === 1 && titles[0] === 0) return []
      return [`${at(page, titles[1] ?? 0)} start with one line "# Title" and have no second one`]
    })
    expect(wrong).toEqual([])
  })

  test('links between pages lead somewhere', () => {
    const broken = markdown().flatMap((page) =>
      outsideFences(page).flatMap(([line, i]) =>
        [...line.matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)].flatMap(([, target = '']) =>
          existsSync(join(root, page.path, '..', target))
            ? []
            : [`${at(page, i)} ${target} does not exist, fix the link`],
        ),
      ),
    )
    expect(broken).toEqual([])
  })

  test('links to a section name one of its headings', () => {
    const pages = markdown()
    const anchors = new Set<string>()
    for (const page of pages) {
      const headingOf = headingsOf(page.path)
      for (const [line] of outsideFences(page).filter(([one]) => /^#+ /.test(one))) {
        anchors.add(`${page.path}#${headingOf(line.replace(/^#+ /, '')).anchor}`)
      }
    }
    const broken = pages.flatMap((page) =>
      outsideFences(page).flatMap(([line, i]) =>
        [...line.matchAll(/\]\((?!https?:)([^)#\s]*)(#[^)\s]+)\)/g)].flatMap(([, target, anchor]) =>
          anchors.has((target === '' ? page.path : join(page.path, '..', target)) + anchor)
            ? []
            : [`${at(page, i)} ${target}${anchor} is no heading, fix the link`],
        ),
      ),
    )
    expect(broken).toEqual([])
  })

  test('pages lead only to what is installed with them: pages, images and examples, not sources', () => {
    const installed = /(?:\.md|^LICENSE)$|^(?:examples|docs\/images)\//
    const elsewhere = markdown().flatMap((page) =>
      [...page.text.matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)].flatMap(({ 1: target = '', index }) =>
        installed.test(join(page.path, '..', target))
          ? []
          : [`${at(page, lineAt(page.text, index))} name the file in backquotes instead of a link: ${target}`],
      ),
    )
    expect(elsewhere).toEqual([])
  })

  test('the changelog lists what is unreleased first, then versions with dates', () => {
    const page = readSource('CHANGELOG.md')
    const kinds = /^### (?:Added|Changed|Deprecated|Removed|Fixed|Security)$|^## Steps from older releases$/
    // The details of a release have a heading for each feature.
    let isInDetails = false
    const headings = linesOf(page).flatMap((line, i) => {
      if (line.startsWith('## ')) isInDetails = /^## Details of \d+\.\d+\.\d+$/.test(line)
      return /^##+ /.test(line) && !isInDetails ? [[line, i] as const] : []
    })
    expect(headings[0]?.[0]).toBe('## Unreleased')
    const wrong = headings
      .slice(1)
      .filter(([line]) => !/^## \d+\.\d+\.\d+ - \d{4}-\d\d-\d\d$/.test(line) && !kinds.test(line))
    expect(wrong.map(([line, i]) => `${at(page, i)} write "## 1.2.3 - 2026-01-31" or a known kind: ${line}`)).toEqual(
      [],
    )
  })

  test('a decision record has its own number, a status, a context, a decision and consequences', () => {
    const records = markdown().filter(({ path }) => /^docs\/adr\/\d{4}-/.test(path))
    expect(records.length).toBeGreaterThan(0)
    const wrong = records.flatMap((page, i) => {
      const number = page.path.slice('docs/adr/'.length).slice(0, 4)
      const parts = ['## Context', '## Decision', '## Consequences'].filter(
        (part) => !page.text.includes(`\n${part}\n`),
      )
      const isTaken = records[i - 1]?.path.startsWith(`docs/adr/${number}-`) === true
      return [
        ...parts.map((part) => `${page.path}:1 add a section "${part}"`),
        ...(isTaken ? [`${page.path}:1 ${number} is taken, use the number after the highest`] : []),
        ...(page.text.includes('\nStatus: accepted\n')
          ? []
          : [`${page.path}:2 add "Status: accepted", or delete the record if it is superseded`]),
      ]
    })
    expect(wrong).toEqual([])
  })
})

/** Lines with their 0-based number, without those in fenced code. */
function outsideFences(page: Source): (readonly [line: string, index: number])[] {
  let fenced = false
  return linesOf(page).flatMap((line, i) => {
    if (line.trimStart().startsWith('```')) fenced = !fenced
    return fenced ? [] : [[line, i] as const]
  })
}

describe('folders and packages', () => {
  test('each top folder introduces itself and lists what is public', () => {
    const missing = [...engines, 'src'].flatMap((folder) => {
      const files = listFiles(folder)
      const hasCode = files.some((path) => path.endsWith('.ts'))
      return [
        ...(files.includes(`${folder}/README.md`) ? [] : [`${folder}/README.md:1 say what the folder is, in a page`]),
        ...(!hasCode || files.includes(`${folder}/index.ts`) ? [] : [`${folder}/index.ts:1 list what is public`]),
      ]
    })
    expect(missing).toEqual([])
  })

  test('every dependency is pinned to one version, but the types of Node, of which a program can have only one', () => {
    const source = readSource('package.json')
    const loose = /^\s+"(?:@[\w-]+\/)?[\w.-]+": "(?:[\^~*<>=]|latest|file:|git|https?:|\d+(?:\.\d+)?")/
    const own = linesOf(source).findIndex((line) => line.includes('"dependencies"'))
    const wrong = linesOf(source).flatMap((line, i) =>
      i > own && loose.test(line) && !line.includes('"@types/node"') ? [`${at(source, i)} pin it: ${line.trim()}`] : [],
    )
    expect(wrong).toEqual([])
  })
})
