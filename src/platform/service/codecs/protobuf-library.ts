/** Loads protobufjs and its files synchronously on first use, so that apps without Protocol Buffers don't pay for them. */
import { createRequire } from 'node:module'
import type { INamespace } from 'protobufjs'

interface Modules {
  readonly protobufjs: typeof import('protobufjs')
  readonly 'protobufjs/ext/protojson.js': typeof import('protobufjs/ext/protojson.js')
  readonly 'protobufjs/google/protobuf/api.json': INamespace
  readonly 'protobufjs/google/protobuf/descriptor.json': INamespace
  readonly 'protobufjs/google/protobuf/source_context.json': INamespace
  readonly 'protobufjs/google/protobuf/type.json': INamespace
}

type Loaders = Readonly<Record<keyof Modules, () => unknown>>

/** A bundler includes what a plain `require` names. */
const bundled: Loaders = {
  protobufjs: (): unknown => require('protobufjs'),
  'protobufjs/ext/protojson.js': (): unknown => require('protobufjs/ext/protojson.js'),
  'protobufjs/google/protobuf/api.json': (): unknown => require('protobufjs/google/protobuf/api.json'),
  'protobufjs/google/protobuf/descriptor.json': (): unknown => require('protobufjs/google/protobuf/descriptor.json'),
  'protobufjs/google/protobuf/source_context.json': (): unknown =>
    require('protobufjs/google/protobuf/source_context.json'),
  'protobufjs/google/protobuf/type.json': (): unknown => require('protobufjs/google/protobuf/type.json'),
}

/** Turbopack comes here too, and includes only modules whose names are written out. */
function installed(): Loaders {
  const load = createRequire(import.meta.url)
  return {
    protobufjs: (): unknown => load('protobufjs'),
    'protobufjs/ext/protojson.js': (): unknown => load('protobufjs/ext/protojson.js'),
    'protobufjs/google/protobuf/api.json': (): unknown => load('protobufjs/google/protobuf/api.json'),
    'protobufjs/google/protobuf/descriptor.json': (): unknown => load('protobufjs/google/protobuf/descriptor.json'),
    'protobufjs/google/protobuf/source_context.json': (): unknown =>
      load('protobufjs/google/protobuf/source_context.json'),
    'protobufjs/google/protobuf/type.json': (): unknown => load('protobufjs/google/protobuf/type.json'),
  }
}

export function loadModule<Name extends keyof Modules>(name: Name): Modules[Name] {
  // The package has this file as a chunk of its own. In a user's CommonJS bundle, `import.meta` is empty.
  const isBundle = typeof require === 'function' && !/\/protobuf-library(?:-[\w-]+)?\.[jt]s$/.test(import.meta.url)
  return (isBundle ? bundled : installed())[name]() as Modules[Name]
}

/** One of the files in `google/protobuf/` that come with every compiler. */
export interface WellKnownFile {
  readonly imports: readonly string[]
  /** Members of the package `google.protobuf`. They may include copies of imported ones. */
  readonly members: NonNullable<INamespace['nested']>
}

/** The library has these files apart from its code. Each is listed with its imports. */
const separate = { api: ['type'], descriptor: [], source_context: [], type: ['any', 'source_context'] } as const

export function wellKnownFile(path: string): WellKnownFile | undefined {
  const [, name] = /^google\/protobuf\/(\w+)\.proto$/.exec(path) ?? []
  if (name === undefined) return undefined
  const key = Object.hasOwn(separate, name) ? (name as keyof typeof separate) : undefined
  const root =
    key === undefined ? loadModule('protobufjs').common.get(path) : loadModule(`protobufjs/google/protobuf/${key}.json`)
  if (root === null) return undefined
  const inner = ({ nested = {} }: INamespace, part: string): INamespace => nested[part] as INamespace
  const imports = key === undefined ? [] : separate[key].map((one) => `google/protobuf/${one}.proto`)
  return { imports, members: inner(inner(root, 'google'), 'protobuf').nested ?? {} }
}
