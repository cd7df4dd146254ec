/** Asks the compiler which public functions take options. */
import { join } from 'node:path'
import { API, SignatureKind, SymbolFlags } from 'typescript/sync'
import type { Checker, Project, Symbol, Type } from 'typescript/sync'
import { readSource } from '../sources.ts'

const root = join(import.meta.dirname, '../..')

/**
 * The functions, constructors and methods that the entry points export and that take options, with the names and types of those options.
 * A method is named after the type that declares it, as in `Store.put`.
 */
export function functionsWithOptions(): Map<string, Map<string, string>> {
  const api = new API({ cwd: root })
  try {
    const [project] = api.createSnapshot({ openProjects: [join(root, 'tsconfig.package.json')] }).getProjects()
    const { checker } = project
    const found = new Map<string, Map<string, string>>()
    for (const symbol of exportedSymbols(project)) {
      for (const [name, type] of callablesOf(checker, symbol)) {
        const options = optionsOf(checker, type)
        if (options.size > 0) found.set(name, options)
      }
    }
    return found
  } finally {
    api.close()
  }
}

/** The methods of the exported interfaces that the matching files declare, named as by {@link functionsWithOptions}. */
export function methodsDeclaredIn(files: RegExp): Set<string> {
  const api = new API({ cwd: root })
  try {
    const [project] = api.createSnapshot({ openProjects: [join(root, 'tsconfig.package.json')] }).getProjects()
    const { checker } = project
    const callables = [...exportedSymbols(project)]
      .filter(({ flags, declarations }) => flags & SymbolFlags.Interface && files.test(declarations[0].path))
      .flatMap((symbol) => [...callablesOf(checker, symbol)])
    return new Set(
      callables
        .filter(([, type]) => checker.getSignaturesOfType(type, SignatureKind.Call).length > 0)
        .map(([name]) => name),
    )
  } finally {
    api.close()
  }
}

function exportedSymbols({ checker, program }: Project): Set<Symbol> {
  const entries = [...readSource('package.json').text.matchAll(/"types": "\.\/dist\/(.+)\.d\.ts"/g)]
  const modules = entries.map(([, path]) =>
    checker.getSymbolAtLocation(program.getSourceFile(join(root, `${path}.ts`))),
  )
  const exported = modules.flatMap((module) => checker.getExportsOfModule(module))
  return new Set(
    exported.map((symbol) => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)),
  )
}

/** The types of an export and of its members. */
function* callablesOf(checker: Checker, symbol: Symbol): Generator<[string, Type]> {
  const types: Type[] = []
  if (symbol.flags & (SymbolFlags.Function | SymbolFlags.Class)) types.push(checker.getTypeOfSymbol(symbol))
  if (symbol.flags & SymbolFlags.Type) types.push(checker.getDeclaredTypeOfSymbol(symbol))
  for (const type of types) {
    yield [symbol.name, type]
    const members = checker.getPropertiesOfType(type).filter(isPublicMember)
    for (const member of members) {
      const owner = member.getParent()?.name ?? '__type'
      yield [`${owner === '__type' ? symbol.name : owner}.${member.name}`, checker.getTypeOfSymbol(member)]
    }
  }
}

function isPublicMember({ declarations: [declaration] }: Symbol): boolean {
  if (declaration === undefined || declaration.path.includes('node_modules')) return false
  return !/^(private|protected) /.test(declaration.resolve().getText())
}

/** A parameter counts as options if its name or its type says so, or if it is a range or a query. */
function optionsOf(checker: Checker, callable: Type): Map<string, string> {
  const signatures = [SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
    checker.getSignaturesOfType(callable, kind),
  )
  const options = new Map<string, string>()
  for (const parameter of signatures.flatMap((signature) => signature.getParameters())) {
    const type = checker.getNonNullableType(checker.getTypeOfSymbol(parameter))
    if (!/options|settings|KeyRange|RangeQuery|RecordQuery/i.test(`${parameter.name} ${checker.typeToString(type)}`))
      continue
    // `startNode` hands these to `openNode`, and has its own options beside them.
    if (parameter.name === 'nodeOptions') continue
    for (const option of checker.getPropertiesOfType(type).filter(isPublicMember)) {
      options.set(option.name, checker.typeToString(checker.getNonNullableType(checker.getTypeOfSymbol(option))))
    }
  }
  return options
}
