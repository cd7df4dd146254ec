/** Loads users' programs from modules, for the standalone server and for a node in a worker thread. */
import { pathToFileURL } from 'node:url'
import { NitroError, messageOf } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { guardModuleExports } from './containment/index.ts'

/**
 * Imports each module, given by its path or file URL, and collects its default export, an array of programs.
 * Throws `InvalidArgument` naming the file when it can't be imported or exports something else.
 */
export async function loadPrograms(files: readonly string[], option = '--programs'): Promise<readonly Program[]> {
  // A CommonJS module copies the functions that it requires, so they must be guarded before it loads.
  if (files.length > 0) guardModuleExports(false)
  const programs: Program[] = []
  const origins = new Map<string, string>()
  for (const file of files) {
    for (const program of programsOf(file, await importDefault(file, option), option)) {
      const id = `${program.name} ${program.version}`
      const other = origins.get(id)
      if (other !== undefined) {
        throw new NitroError('InvalidArgument', `${option}: "${id}" is defined in both ${other} and ${file}`)
      }
      origins.set(id, file)
      programs.push(program)
    }
  }
  return programs
}

async function importDefault(file: string, option: string): Promise<unknown> {
  let module: { readonly default?: unknown }
  try {
    const url = file.startsWith('file://') ? file : pathToFileURL(file).href
    module = (await import(/* webpackIgnore: true */ url)) as {
      readonly default?: unknown
    }
  } catch (error) {
    throw new NitroError('InvalidArgument', `${option}: cannot load ${file}: ${messageOf(error)}`, { cause: error })
  }
  return module.default
}

function programsOf(file: string, exported: unknown, option: string): readonly Program[] {
  if (!Array.isArray(exported)) {
    throw new NitroError('InvalidArgument', `${option}: the default export of ${file} must be an array of programs`)
  }
  for (const [at, item] of (exported as readonly unknown[]).entries()) {
    if (!isProgram(item)) {
      throw new NitroError(
        'InvalidArgument',
        `${option}: item ${at} of the default export of ${file} is no program: ` +
          'it needs name (text), version (whole number from 1) and methods (an object of functions)',
      )
    }
  }
  return exported as readonly Program[]
}

function isProgram(item: unknown): item is Program {
  if (typeof item !== 'object' || item === null) return false
  const { name, version, methods, queries } = item as Readonly<Record<string, unknown>>
  return (
    typeof name === 'string' &&
    name !== '' &&
    Number.isInteger(version) &&
    (version as number) >= 1 &&
    isFunctionTable(methods) &&
    (queries === undefined || isFunctionTable(queries))
  )
}

function isFunctionTable(table: unknown): boolean {
  return typeof table === 'object' && table !== null && Object.values(table).every((one) => typeof one === 'function')
}
