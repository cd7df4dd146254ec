/**
 * Determines the command with which the runner starts a release: the given one, the `start` script, or an entry file.
 */
import { existsSync, statSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { NitroError } from '../../../../base/index.ts'
import { objectOf, readObject, scriptOf } from '../sources/manifest.ts'

const defaultEntryFiles = [
  'service',
  'server',
  'index',
  'main',
  'app',
  'src/service',
  'src/server',
  'src/index',
  'src/main',
].flatMap((name) => ['ts', 'js', 'mjs'].map((end) => `${name}.${end}`))

/**
 * `node` resolves to the runner's own executable; other programs are looked up in `path`. Throws `BuildFailed`,
 * `InvalidArgument`.
 */
export async function commandIn(
  directory: string,
  given: readonly string[] | undefined,
  path: string,
): Promise<readonly string[]> {
  const [program = '', ...args] = given ?? (await ownCommand(directory))
  if (program !== 'node') {
    const places = program.includes('/') ? [''] : path.split(delimiter)
    if (places.some((place) => existsSync(resolve(directory, place, program)))) return [program, ...args]
    throw new NitroError('BuildFailed', `there is no command ${program}, neither in the packages nor on this host`)
  }
  return [process.execPath, ...args]
}

/** Avoids npm and, if possible, a shell, so that signals and measurements reach the program itself. */
async function ownCommand(directory: string): Promise<readonly string[]> {
  const manifest = (await readObject(directory, 'package.json')) ?? {}
  const start = scriptOf(manifest, 'start')
  if (start !== undefined) {
    return /^(?!(?:exec|cd|\.) )[\w@./-]+(?: +[\w@%+=:,./-]+)*$/.test(start)
      ? start.split(/ +/)
      : ['/bin/sh', '-c', start]
  }
  const { bin, main } = manifest
  const programs = typeof bin === 'string' ? [bin] : Object.values(objectOf(bin))
  const named = [...(programs.length === 1 ? programs : []), main].filter((one) => typeof one === 'string')
  const files = [...named.flatMap((one) => [one, `${one}.js`]), ...defaultEntryFiles]
  const file = files.find((one) => statSync(join(directory, one), { throwIfNoEntry: false })?.isFile() === true)
  if (file !== undefined) return ['node', file.startsWith('-') ? `./${file}` : file]
  const remedy =
    'give package.json a "start" script, call the file service.ts or service.js, or name the command after --'
  throw new NitroError('BuildFailed', `no start command was found: ${remedy}`)
}
