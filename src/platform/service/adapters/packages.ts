/** Imports packages that may not be installed: the clients of other systems, and other people's adapters. */
import { isAbsolute, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { NitroError, messageOf, quoted } from '../../../../base/index.ts'

/**
 * Imports a package, or a file whose path is absolute or begins with a dot. `who` needs it. Throws `InvalidArgument` if it
 * is missing or fails to load.
 */
export async function importPackage<Module>(name: string, who: string): Promise<Module> {
  const target = name.startsWith('.') ? resolve(name) : name
  try {
    return (await load(target)) as Module
  } catch (error) {
    const what = isMissing(error, target)
      ? missing(target)
      : `${quoted(name)}, which failed to load: ${messageOf(error)}`
    throw new NitroError('InvalidArgument', `${who} needs ${what}`, { cause: error })
  }
}

function missing(target: string): string {
  if (isAbsolute(target)) return `the file ${JSON.stringify(target)}, which does not exist`
  if (/^[^@].*\.[cm]?[jt]s$/.test(target))
    return `${quoted(target)}, which is no installed package; for a file, write ./${target}`
  const name = packageOf(target)
  return `the package ${quoted(name)}: run "npm install ${name}" in the app's project`
}

/**
 * Looks beside this package, and then in the working directory, which differs if this package is linked or global. Both
 * ways are hidden from bundlers, so that none looks for the package.
 */
async function load(target: string): Promise<unknown> {
  const specifier = isAbsolute(target) ? pathToFileURL(target).href : target
  try {
    return await import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
  } catch (error) {
    // Turbopack replaces such an import with code that throws.
    if (!isMissing(error, target) && !messageOf(error).includes('too dynamic')) throw error
    return importAs(resolve('index.cjs'), specifier)
  }
}

/**
 * Imports as a module at this path would. `createRequire` can't stand in: it gives no `default` for CommonJS, and loads no
 * package that exports only to `import` or has a top-level `await`. The same feature of `node:vm` prints a warning.
 */
function importAs(path: string, specifier: string): Promise<unknown> {
  const importer = new (process.getBuiltinModule('node:module'))(path)
  const compiling = importer as unknown as { _compile(code: string, path: string): void }
  compiling._compile('module.exports = (specifier) => import(specifier)', path)
  return (importer.exports as (specifier: string) => Promise<unknown>)(specifier)
}

/** Whether this package or file is missing, rather than one that it imports. */
function isMissing(error: unknown, target: string): boolean {
  const { code } = Object(error) as { readonly code?: unknown }
  // Node names a file by its path, and Vite's module runner by its URL.
  const names = [packageOf(target), target, pathToFileURL(target).href]
  return String(code).endsWith('MODULE_NOT_FOUND') && names.some((one) => messageOf(error).includes(`'${one}'`))
}

function packageOf(target: string): string {
  return /^(?:@[^/]+\/)?[^/]+/.exec(target)?.[0] ?? target
}
