/** Imports packages that may not be installed: the clients of other systems, and other people's adapters. */
import { isAbsolute, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { NitroError, messageOf, quoted } from '../../../../base/index.ts'

/**
 * Imports a package, or a file whose path is absolute or begins with a dot. `who` needs it, and `install` is what to
 * give to npm. Throws `InvalidArgument` if it is missing or fails to load.
 */
export async function importPackage<Module>(name: string, who: string, install: string = name): Promise<Module> {
  const target = name.startsWith('.') ? resolve(name) : name
  try {
    return (await load(target)) as Module
  } catch (error) {
    const message =
      isAbsolute(target) || !isMissing(error, name)
        ? `${who} needs ${quoted(name)}, which failed to load: ${messageOf(error)}`
        : `${who} needs the package ${quoted(name)}: run "npm install ${install}" in the app's project`
    throw new NitroError('InvalidArgument', message, { cause: error })
  }
}

/**
 * Looks beside this package, and then in the working directory, which differs if this package is linked or global. Both
 * ways are hidden from bundlers, so that none looks for the package.
 */
async function load(target: string): Promise<unknown> {
  try {
    const specifier = isAbsolute(target) ? pathToFileURL(target).href : target
    return await import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
  } catch (error) {
    // Turbopack replaces such an import with code that throws.
    if (!isMissing(error, target) && !messageOf(error).includes('too dynamic')) throw error
    return process.getBuiltinModule('node:module').createRequire(resolve('index.js'))(target)
  }
}

/** Whether this package is missing, rather than one that it imports. */
function isMissing(error: unknown, name: string): boolean {
  const { code } = Object(error) as { readonly code?: unknown }
  const own = /^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? name
  return String(code).endsWith('MODULE_NOT_FOUND') && [own, name].some((one) => messageOf(error).includes(`'${one}'`))
}
