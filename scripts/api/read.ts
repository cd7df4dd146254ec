/**
 * Reads the entry points of a built package from its declaration files. Unlike the sources, these spell out inferred
 * types, and have no bodies of functions.
 */
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { format } from 'oxfmt'
import { API } from 'typescript/sync'
import type { Checker, Symbol as CompilerSymbol, Project } from 'typescript/sync'
import { sourceOf } from '../entries.ts'
import { filesUnder, writeAtomically } from '../files.ts'
import type { ApiSymbol, EntryPoint, Export } from './model.ts'
import { commentText, describeSymbol, original, partsOf, usedBy } from './symbols.ts'

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, string | Conditions>>
}

interface Conditions {
  readonly default: string
  readonly types: string
  readonly browser?: { readonly types: string }
}

type Exports = readonly (Export & { readonly symbol: CompilerSymbol })[]

const style = { semi: false, singleQuote: true, printWidth: 110, objectWrap: 'collapse' } as const

/** `root` is the folder with `package.json` and `dist/`. */
export async function readApi(root: string): Promise<EntryPoint[]> {
  const copy = realpathSync(mkdtempSync(join(tmpdir(), 'nitrostate-api-')))
  const compiler = new API({ cwd: copy })
  try {
    await copyFormatted(root, copy)
    // Without the standard library and `node_modules`, only the package's own names resolve.
    const settings = join(copy, 'tsconfig.json')
    writeFileSync(settings, JSON.stringify({ compilerOptions: { noLib: true } }))
    const [project] = compiler.createSnapshot({ openProjects: [settings] }).getProjects()
    if (project === undefined) throw new Error('the compiler did not open the declaration files')
    return entryPoints(project, root, copy)
  } finally {
    compiler.close()
    rmSync(copy, { recursive: true, force: true })
  }
}

/** The compiler writes a signature on one line, however long it is. */
async function copyFormatted(root: string, copy: string): Promise<void> {
  const paths = filesUnder(join(root, 'dist')).filter((path) => path.endsWith('.d.ts'))
  await Promise.all(
    paths.map(async (path) => {
      const { code } = await format(path, readFileSync(path, 'utf8'), style)
      writeAtomically(join(copy, relative(root, path)), Buffer.from(code))
    }),
  )
}

function entryPoints(project: Project, root: string, copy: string): EntryPoint[] {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest
  const described = new Set<CompilerSymbol>()
  const entries = Object.entries(manifest.exports).flatMap(([path, conditions]) => {
    if (typeof conditions === 'string') return []
    const { types, browser = conditions } = conditions
    // A declaration file loses its header if the import below the header is dropped.
    const comment = commentText(readFileSync(join(root, sourceOf(conditions.default)), 'utf8'))
    const exports = merge(exportsOf(project, join(copy, types)), exportsOf(project, join(copy, browser.types)))
    const own = new Set(exports.map(({ symbol }) => symbol).filter((symbol) => !described.has(symbol)))
    for (const symbol of own) described.add(symbol)
    return [{ specifier: manifest.name + path.slice(1), comment, exports, own: [...own] }]
  })
  const describe = (symbol: CompilerSymbol): ApiSymbol => describeSymbol(project.checker, symbol)
  // This is a second pass, so that a type stands on the page that exports it even if an earlier page uses it.
  return entries.map(({ specifier, comment, exports, own }) => {
    const used = takeUnexported(project.checker, own, described).map(describe)
    const parts = partsWithin(project.checker, own)
    const shown = used.filter((one) => !isTable(one)).map((one) => (parts.has(one.id) ? one : withoutInternals(one)))
    return { specifier, comment, exports, symbols: [...own.map(describe), ...shown] }
  })
}

function exportsOf({ program, checker }: Project, path: string): Exports {
  const file = program.getSourceFile(path)
  const module = file && checker.getSymbolAtLocation(file)
  if (module === undefined) throw new Error(`the build has made no module ${path}`)
  return checker.getExportsOfModule(module).map((exported) => {
    const symbol = original(checker, exported)
    return { id: symbol.id, name: exported.name, only: undefined, symbol }
  })
}

function merge(node: Exports, browser: Exports): Exports {
  const has = (exports: Exports, { id }: Export): boolean => exports.some((one) => one.id === id)
  const inNode = node.map((one) => (has(browser, one) ? one : { ...one, only: 'Node' as const }))
  const inBrowsers = browser.flatMap((one) => (has(node, one) ? [] : { ...one, only: 'browsers' as const }))
  return [...inNode, ...inBrowsers]
}

/**
 * Returns the types that `exported` use and that no page has yet, with the types that they are made of, and adds them
 * to `described`. The types of their members are not followed, because those lead through all the internals.
 */
function takeUnexported(
  checker: Checker,
  exported: readonly CompilerSymbol[],
  described: Set<CompilerSymbol>,
): CompilerSymbol[] {
  const take = (symbol: CompilerSymbol): CompilerSymbol[] => {
    if (described.has(symbol)) return []
    described.add(symbol)
    return [symbol, ...partsOf(checker, symbol).flatMap(take)]
  }
  return exported.flatMap((symbol) => usedBy(checker, symbol)).flatMap(take)
}

/** The ids of the symbols that `exported` inherit from or are made of, directly or not. */
function partsWithin(checker: Checker, exported: readonly CompilerSymbol[]): Set<number> {
  const parts = new Set(exported)
  for (const symbol of parts) for (const part of partsOf(checker, symbol)) parts.add(part)
  return new Set(Array.from(parts, ({ id }) => id))
}

/** A class that users can neither import nor meet as the base of an export belongs to the implementation. */
function withoutInternals(symbol: ApiSymbol): ApiSymbol {
  return symbol.kind === 'class' ? { ...symbol, members: [] } : symbol
}

/** Whether a symbol is a constant that is longer than a screen, such as the table of all metrics. */
function isTable({ kind, declarations }: ApiSymbol): boolean {
  return kind === 'constant' && declarations.some(({ signature }) => signature.split('\n').length > 40)
}
