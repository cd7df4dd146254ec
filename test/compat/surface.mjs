/**
 * Compares the exports of two builds of the package, using the TypeScript compiler. It reports anything that was
 * removed, options that became required, arguments that are no longer accepted, and results that lost a member.
 *
 * `node surface.mjs FOLDER OLD NEW RULES`: FOLDER has the TypeScript compiler in its node_modules, OLD and NEW are folders of
 * packages. RULES is a JSON file with the `names` of the exports and members to compare, and the patterns of `intended` differences.
 * Prints each other difference on a line; the last line counts what was compared.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const [folder, before, after, rulesFile] = process.argv.slice(2).map((path) => resolve(path))
const ts = createRequire(join(folder, 'package.json'))('typescript')
const rules = JSON.parse(readFileSync(rulesFile, 'utf8'))
const names = new Set(rules.names)
const intended = rules.intended.map((source) => new RegExp(source))
/** Programs use a well-known symbol without naming it, as in `await using`. */
const isPromised = (name) => names.has(name) || name.startsWith('[')

/**
 * Returns the declarations and the run-time exports of each entry point. Both matter, because a class that is exported
 * only as a type cannot be instantiated. The `browser` condition counts as a separate entry point.
 */
async function entries(root, isCompared = () => true) {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const all = new Map()
  for (const [path, conditions] of Object.entries(exports)) {
    const variants = { [path]: conditions, [`${path} (browser)`]: conditions.browser }
    for (const [name, entry] of Object.entries(variants)) {
      if (entry?.types === undefined || !isCompared(name)) continue
      const values = await import(pathToFileURL(join(root, entry.default)).href)
      all.set(name, { types: join(root, entry.types), values })
    }
  }
  return all
}

const old = await entries(before)
// Skip entry points that the old build lacks: they cannot break a program, and may need an optional peer.
const current = await entries(after, (name) => old.has(name))
const options = {
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  strict: true,
  exactOptionalPropertyTypes: true,
  noEmit: true,
  skipLibCheck: true,
  types: ['node'],
  typeRoots: [join(folder, 'node_modules/@types')],
}
const program = ts.createProgram(
  [...old.values(), ...current.values()].map(({ types }) => types),
  options,
)
const checker = program.getTypeChecker()
const {
  Object: objectFlag,
  TypeParameter,
  StringLiteral,
  NumberLiteral,
  Conditional,
  IndexedAccess,
  Index,
} = ts.TypeFlags

const problems = new Set()
let compared = 0
/** An intended difference is dropped where it is found, or each union with that type in it would differ too. */
const found = (path, says) => [`${path}: ${says}`].filter((line) => !intended.some((pattern) => pattern.test(line)))

/**
 * Returns the breaking changes when type `is` replaces type `was`. Results (`out`) must offer everything that they
 * offered before, and arguments (`in`) must accept everything that they accepted. Assignability is not enough, because
 * it still holds when an optional member or a last parameter is removed. The package's own types are therefore compared
 * member by member.
 */
function losses(was, is, path, way) {
  if (was === is || isInside(was) || (way === 'in' && isPassedOn(was) && isPassedOn(is))) return []
  if (was.flags & is.flags & TypeParameter) return constraintLosses(was, is, path, way)
  if ([was, is].some(({ flags }) => flags & (TypeParameter | Conditional | IndexedAccess | Index))) return []
  // Both are the same generic type of the language or of Node, such as a promise or a tuple.
  if (isForeign(was) && was.target !== undefined && was.target === is.target) {
    const now = checker.getTypeArguments(is)
    return checker.getTypeArguments(was).flatMap((one, at) => losses(one, now[at] ?? one, path, way))
  }
  const [given, wanted] = way === 'out' ? [is, was] : [was, is]
  if (!(hasParts(was) && hasParts(is)) && checker.isTypeAssignableTo(given, wanted)) return []
  return once(was, is, way, () => partLosses(was, is, path, way))
}

function constraintLosses(was, is, path, way) {
  const [before, after] = [was, is].map((type) => checker.getBaseConstraintOfType(type))
  return before === undefined || after === undefined ? [] : losses(before, after, path, way)
}

/** Whether the language or another package defines the members of an object type. `Partial<T>` and its like have the members of `T`. */
function isForeign({ flags, objectFlags, symbol, target }) {
  if (!(flags & objectFlag) || objectFlags & ts.ObjectFlags.Mapped) return false
  if (target !== undefined && target.objectFlags & ts.ObjectFlags.Tuple) return true
  const file = symbol?.declarations?.[0]?.getSourceFile().fileName
  return file !== undefined && file.includes('/node_modules/')
}

const hasParts = (type) => type.isUnionOrIntersection() || ((type.flags & objectFlag) !== 0 && !isForeign(type))

const met = new Map()
const underWay = new Set()

/**
 * Compares each pair of types only once. Types can be recursive, and generic ones can recurse with new arguments
 * forever, so a pair of declarations is assumed to be equal while it is being compared.
 */
function once(was, is, way, compare) {
  const pair = `${was.id} ${is.id} ${way}`
  const declarations = `${placeOf(was)} ${placeOf(is)} ${way}`
  if (underWay.has(declarations)) return []
  if (!met.has(pair)) {
    underWay.add(declarations)
    met.set(pair, [...new Set(compare())])
    underWay.delete(declarations)
  }
  return met.get(pair)
}

/**
 * A class that is not exported is not part of the public API, even if a public field leads to it. Nor is a method that
 * takes one. Nor are the methods of `Verification`: programs can only pass the library's own on, since it must return such a class.
 */
const isInside = ({ symbol }) =>
  symbol !== undefined &&
  (symbol.name === 'Verification' || ((symbol.flags & ts.SymbolFlags.Class) !== 0 && !offered.has(symbol)))

/** Programs get these from the library, and only pass them on. So their methods may come to accept more. */
const isPassedOn = ({ symbol }) => ['Node', 'Client', 'Store'].includes(symbol?.name)

/**
 * Identifies a type by its declaration, distinguishing a class from its instances. Mapped types and types without a
 * declaration use their id.
 */
function placeOf({ id, symbol, objectFlags }) {
  const [declaration] = symbol?.declarations ?? []
  if (declaration === undefined || objectFlags & ts.ObjectFlags.Mapped) return id
  return `${declaration.getSourceFile().fileName}:${declaration.pos}:${objectFlags & ts.ObjectFlags.Anonymous}`
}

function partLosses(was, is, path, way) {
  if (was.isUnion() || is.isUnion()) return unionLosses(was, is, path, way)
  if (was.isIntersection() || is.isIntersection() || (was.flags & objectFlag && is.flags & objectFlag))
    return objectLosses(was, is, path, way)
  // A result may gain new literal values: error codes, the length of a list, the newest protocol version.
  const alike = was.flags & is.flags
  if (way === 'out' && alike & (StringLiteral | NumberLiteral)) return []
  return found(path, `${checker.typeToString(is)} where ${checker.typeToString(was)} stood`)
}

/**
 * Whether a type is a new variant: its discriminant differs from those of all `others`. Programs only see it once they
 * create one.
 */
const isFurther = (one, others) =>
  [...properties(one)].some(([name, property]) => {
    const word = checker.getTypeOfSymbol(property)
    const differs = (other) => {
      const same = properties(other).get(name)
      return same !== undefined && !checker.isTypeAssignableTo(word, checker.getTypeOfSymbol(same))
    }
    const isWord = (word.isUnion() ? word.types : [word]).every(({ flags }) => flags & StringLiteral)
    return isWord && others.length > 1 && others.every(differs)
  })

function unionLosses(was, is, path, way) {
  const parts = (type) =>
    (type.isUnion() ? type.types : [type]).filter(({ flags }) => !(flags & ts.TypeFlags.Undefined))
  const takesNone = (type) => checker.isTypeAssignableTo(checker.getUndefinedType(), type)
  const [wide, narrow] = way === 'out' ? [was, is] : [is, was]
  if (takesNone(narrow) && !takesNone(wide))
    return found(path, way === 'out' ? 'may be undefined' : 'may not be undefined')
  const [each, among] = way === 'out' ? [parts(is), parts(was)] : [parts(was), parts(is)]
  return each.flatMap((one) => {
    if (way === 'out' && isFurther(one, among)) return []
    const tries = among.map((other) => (way === 'out' ? losses(other, one, path, way) : losses(one, other, path, way)))
    return tries.some((lost) => lost.length === 0) ? [] : tries.toSorted((a, b) => a.length - b.length)[0]
  })
}

const isHidden = (property) =>
  property.name.startsWith('__#') ||
  (ts.getCombinedModifierFlags(property.declarations?.[0] ?? {}) &
    (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) !==
    0
const isOptional = ({ flags }) => (flags & ts.SymbolFlags.Optional) !== 0
/**
 * Whether a variant of a union has this property only as every object does, such as `toString`. The compiler lists such a
 * property only if the first variant declares it, and orders variants by when it met them, which differs between the builds.
 */
const isOfEveryObject = (type, { name }) =>
  type.isUnion() &&
  name in Object.prototype &&
  type.types.some((variant) => !checker.getPropertiesOfType(variant).some((own) => own.name === name))
/** The properties of a type, by name. The names of well-known symbols end with a number that varies between runs. */
const properties = (type) =>
  new Map(
    (type.flags & objectFlag || type.isUnionOrIntersection() ? checker.getPropertiesOfType(type) : [])
      .filter((property) => !isHidden(property) && !isOfEveryObject(type, property))
      .map((property) => [property.name.replace(/^__@(\w+)@\d+$/, '[$1]'), property]),
  )

/**
 * Types whose values the library passes to programs, keyed by declaration. Programs need not construct these values, so
 * the types may gain members even if they are also used as arguments.
 */
const given = new Set()
const walked = new Set()
function walk(type, way) {
  const place = `${placeOf(type)} ${way}`
  if (walked.has(place)) return
  walked.add(place)
  if (way === 'out') given.add(placeOf(type))
  for (const part of type.isUnionOrIntersection() ? type.types : []) walk(part, way)
  if (!(type.flags & objectFlag)) return
  for (const argument of checker.getTypeArguments(type)) walk(argument, way)
  for (const property of properties(type).values()) walk(checker.getTypeOfSymbol(property), way)
  for (const kind of [ts.SignatureKind.Call, ts.SignatureKind.Construct])
    for (const signature of checker.getSignaturesOfType(type, kind)) {
      for (const parameter of signature.parameters)
        walk(checker.getTypeOfSymbol(parameter), way === 'out' ? 'in' : 'out')
      walk(signature.getReturnType(), way)
    }
}

function objectLosses(was, is, path, way) {
  const lost = []
  const [had, has] = [properties(was), properties(is)]
  for (const [name, property] of had) {
    if (!isPromised(name)) continue
    compared++
    const place = `${path}.${name}`
    const same = has.get(name)
    if (same === undefined) lost.push(...found(place, 'is gone'))
    else {
      if (way === 'out' && isOptional(same) && !isOptional(property)) lost.push(...found(place, 'may be missing'))
      if (way === 'in' && !isOptional(same) && isOptional(property)) lost.push(...found(place, 'has become necessary'))
      lost.push(...losses(checker.getTypeOfSymbol(property), checker.getTypeOfSymbol(same), place, way))
    }
  }
  for (const { keyType, type } of checker.getIndexInfosOfType(was)) {
    const same = checker.getIndexInfosOfType(is).find((info) => info.keyType === keyType)
    if (same !== undefined) lost.push(...losses(type, same.type, `${path}[]`, way))
  }
  if (way === 'in' && !given.has(placeOf(was)))
    for (const [name, property] of has)
      if (!isOptional(property) && !had.has(name)) lost.push(...found(`${path}.${name}`, 'is new and necessary'))
  for (const kind of [ts.SignatureKind.Call, ts.SignatureKind.Construct]) {
    const now = checker.getSignaturesOfType(is, kind)
    for (const signature of checker.getSignaturesOfType(was, kind)) {
      compared++
      const tries = now.map((other) => signatureLosses(signature, other, path, way))
      if (tries.length === 0) lost.push(...found(path, 'can no more be called'))
      else if (tries.every((one) => one.length > 0)) lost.push(...tries.toSorted((a, b) => a.length - b.length)[0])
    }
  }
  return lost
}

function signatureLosses(was, is, path, way) {
  const call = `${path}()`
  if (was.parameters.some((parameter) => isInside(checker.getTypeOfSymbol(parameter)))) return []
  const flipped = way === 'out' ? 'in' : 'out'
  const lost = []
  const isRest = ({ valueDeclaration }) => valueDeclaration?.dotDotDotToken !== undefined
  for (const [at, parameter] of was.parameters.entries()) {
    const same = is.parameters[at]
    if (same === undefined) {
      if (!isRest(is.parameters.at(-1) ?? {}) && way === 'out') lost.push(...found(call, `takes no ${parameter.name}`))
    } else if (isRest(same) === isRest(parameter))
      lost.push(
        ...losses(
          checker.getTypeOfSymbol(parameter),
          checker.getTypeOfSymbol(same),
          `${call} ${parameter.name}`,
          flipped,
        ),
      )
  }
  if (way === 'out' && is.minArgumentCount > was.minArgumentCount) lost.push(...found(call, 'needs more arguments'))
  return [...lost, ...losses(was.getReturnType(), is.getReturnType(), call, way)]
}

/** Exported symbols of a module by name, with aliases resolved. */
function exported(path) {
  const file = program.getSourceFile(path)
  const all = checker.getExportsOfModule(checker.getSymbolAtLocation(file))
  return new Map(
    all.map((symbol) => [symbol.name, symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol]),
  )
}

const offered = new Set([...old.values()].flatMap(({ types }) => [...exported(types).values()]))
for (const { types, values } of old.values())
  for (const [name, symbol] of exported(types)) if (name in values) walk(checker.getTypeOfSymbol(symbol), 'out')
// Only the library makes these too, but it returns them in promises, and `walk` enters the declaration of `Promise` once.
const promised = ['OpenPresence', 'Client', 'Node']
for (const symbol of offered)
  if (promised.includes(symbol.name)) given.add(placeOf(checker.getDeclaredTypeOfSymbol(symbol)))
for (const [name, entry] of old) {
  const newEntry = current.get(name)
  if (newEntry === undefined) {
    for (const problem of found(name, 'is gone')) problems.add(problem)
    continue
  }
  const now = exported(newEntry.types)
  for (const [symbolName, symbol] of exported(entry.types)) {
    if (!isPromised(symbolName)) continue
    compared++
    const place = `${name} ${symbolName}`
    const same = now.get(symbolName)
    const isValue = symbolName in entry.values
    if (same === undefined || (isValue && !(symbolName in newEntry.values)))
      for (const problem of found(place, 'is gone')) problems.add(problem)
    else {
      const lost = isValue ? losses(checker.getTypeOfSymbol(symbol), checker.getTypeOfSymbol(same), place, 'out') : []
      const isType = (symbol.flags & ts.SymbolFlags.Type) !== 0
      for (const problem of [...lost, ...(isType ? typeLosses(symbol, same, place) : [])]) problems.add(problem)
    }
  }
}

/**
 * We do not know whether programs construct or read values of an exported type, so all its members must still exist.
 */
function typeLosses(symbol, same, place) {
  const [was, is] = [symbol, same].map((one) => checker.getDeclaredTypeOfSymbol(one))
  const has = properties(is)
  const words = (was.isUnion() ? was.types : []).filter(({ flags }) => flags & StringLiteral)
  const had = [...properties(was).keys()].filter(isPromised)
  compared += had.length + words.length
  return [
    ...had.filter((name) => !has.has(name)).flatMap((name) => found(`${place}.${name}`, 'is gone')),
    ...words
      .filter((word) => !checker.isTypeAssignableTo(word, is))
      .flatMap(({ value }) => found(place, `takes no ${String(value)}`)),
  ]
}

for (const problem of problems) process.stdout.write(`${problem}\n`)
process.stdout.write(`${String(old.size)} entry points, ${String(compared)} members compared\n`)
