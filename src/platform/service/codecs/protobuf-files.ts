/**
 * Parses a `.proto` file with all that it imports. An import may be missing if none of its types is used: many files
 * import annotations for other tools, which do not change the messages.
 */
import { dirname, resolve } from 'node:path'
import type { NamespaceBase, ReflectionObject, Root } from 'protobufjs'
import { messageOf, NitroError } from '../../../../base/index.ts'
import { loadModule, wellKnownFile } from './protobuf-library.ts'
import type { WellKnownFile } from './protobuf-library.ts'

export interface ProtoFile {
  /** The name by which it was first imported. Empty for the main file. */
  readonly name: string
  /** Its top-level messages, enums, services and extensions. */
  readonly members: readonly ReflectionObject[]
}

export interface ImportSource {
  /** Absolute paths, in the order in which they are searched. */
  readonly folders: readonly string[]
  /** Returns undefined if there is no such file. */
  readonly read: (path: string) => string | undefined
}

/** Returns the main file, followed by the imported ones. Throws `InvalidArgument`. */
export function loadProtoFiles(text: string, source: ImportSource): readonly ProtoFile[] {
  try {
    if (text.includes('\0')) throw new Error("it was not read in its encoding, which may be 'utf16le'")
    if (/^[^\n;]+\.proto$/.test(text)) throw new Error("pass its text instead of its name: readFileSync(name, 'utf8')")
    return new Loader(source).load(text)
  } catch (error) {
    throw new NitroError('InvalidArgument', `the .proto file can't be used: ${messageOf(error)}`, { cause: error })
  }
}

class Loader {
  private readonly library = loadModule('protobufjs')
  private readonly root: Root = new this.library.Root()
  private readonly source: ImportSource
  private readonly files: ProtoFile[] = []
  private readonly assigned = new Set<ReflectionObject>()
  private readonly loaded = new Set<string>()
  private readonly missing = new Set<string>()

  constructor(source: ImportSource) {
    this.source = source
  }

  load(text: string): readonly ProtoFile[] {
    for (const name of this.parse('', text)) this.import(name, [])
    try {
      this.root.resolveAll()
      if (this.missing.size > 0) this.checkScopes(this.root)
    } catch (error) {
      if (this.missing.size === 0) throw error
      const where = `${[...this.missing].join(', ')} in ${this.source.folders.join(', ')}`
      throw new Error(`${messageOf(error)}; there is no ${where}: list the right folder in importPaths`, {
        cause: error,
      })
    }
    return this.files
  }

  /** `chain` has the paths of the importing files, the nearest first. Its folder is searched last. */
  private import(name: string, chain: readonly string[]): void {
    const wellKnown = wellKnownFile(name)
    if (wellKnown !== undefined) return this.addWellKnown(name, wellKnown)
    for (const folder of [...this.source.folders, ...chain.slice(0, 1).map((one) => dirname(one))]) {
      const path = resolve(folder, name)
      if (chain.includes(path)) throw new Error(`${name} imports itself, by way of ${chain[0]}`)
      if (this.loaded.has(path)) return
      const imports = this.parseFile(name, path)
      if (imports === undefined) continue
      this.loaded.add(path)
      for (const one of imports) this.import(one, [path, ...chain])
      return
    }
    this.missing.add(name)
  }

  private parseFile(name: string, path: string): readonly string[] | undefined {
    try {
      const text = this.source.read(path)
      return text === undefined ? undefined : this.parse(name, text)
    } catch (error) {
      throw new Error(`${path}: ${messageOf(error)}`, { cause: error })
    }
  }

  /** Returns the file's imports. */
  private parse(name: string, text: string): readonly string[] {
    const {
      package: scope,
      imports = [],
      weakImports = [],
    } = this.library.parse(text.replaceAll(/\r\n?/g, '\n'), this.root)
    this.addFile(name, scope === undefined ? this.root : this.root.define(scope))
    return [...imports, ...weakImports]
  }

  private addWellKnown(name: string, { imports, members }: WellKnownFile): void {
    if (this.loaded.has(name)) return
    this.loaded.add(name)
    for (const one of imports) this.import(one, [])
    const scope = this.root.define('google.protobuf')
    scope.addJSON(Object.fromEntries(Object.entries(members).filter(([one]) => scope.get(one) === null)))
    this.addFile(name, scope)
  }

  /** The library merges all files of a package, so a file's members are those that are new in it. */
  private addFile(name: string, scope: NamespaceBase): void {
    const members = scope.nestedArray.filter(
      (one) => one.constructor !== this.library.Namespace && !this.assigned.has(one),
    )
    for (const one of members) this.assigned.add(one)
    // Files in different folders may each import a neighbour by the same name.
    const isTaken = this.files.some((file) => file.name === name)
    this.files.push({ name: isTaken ? `${this.files.length}/${name}` : name, members })
  }

  /** If a name is not in scope, the library takes a type of that name from anywhere. That must not replace a missing one. */
  private checkScopes(owner: ReflectionObject): void {
    const { Field, Namespace, Service, Type } = this.library
    const check = (name: string, found: ReflectionObject | null): void => {
      if (found === null || `${owner.fullName}.`.startsWith(found.fullName.slice(0, -name.length))) return
      throw new Error(`no such type: '${name}' in ${owner.fullName}`)
    }
    if (owner instanceof Field && owner.declaringField === null) check(owner.type, owner.resolvedType)
    for (const method of owner instanceof Service ? owner.methodsArray : []) {
      check(method.requestType, method.resolvedRequestType)
      check(method.responseType, method.resolvedResponseType)
    }
    if (owner instanceof Type) for (const field of owner.fieldsArray) this.checkScopes(field)
    if (owner instanceof Namespace) for (const inner of owner.nestedArray) this.checkScopes(inner)
  }
}
