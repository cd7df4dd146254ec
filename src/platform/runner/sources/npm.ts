/**
 * Fetches a service's source from the configured npm registry. Only package names are accepted, although npm would also
 * take paths and URLs.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError } from '../../../../base/index.ts'
import { runTool } from './tools.ts'
import type { ToolOptions } from './tools.ts'
import { unpack } from './unpack.ts'

const wanted = /^((?:@[a-z\d][\w.-]*\/)?[a-z\d][\w.-]*)(?:@([\w^~<>=*][\w.^~<>=*+| -]*))?$/i

/** The name in `NAME` or `NAME@VERSION`, and the version, range or tag. Throws `InvalidArgument`. */
export function packageOf(spec: string): { readonly name: string; readonly version: string } {
  const [, name, version = 'latest'] = wanted.exec(spec) ?? []
  if (name !== undefined && !/\.(?:tgz|tar|tar\.gz)$/i.test(version)) return { name, version }
  throw new NitroError(
    'InvalidArgument',
    `"${spec}" is no package: write its name and version, as in npm:greeter@1.2.3`,
  )
}

/**
 * Extracts a package into `into`, and returns its integrity hash. If `pinned` is given and differs, nothing is
 * extracted. `options.directory` must be an empty working directory. Throws `InvalidArgument`, `BuildFailed`.
 */
export async function fetchPackage(
  { spec, pinned }: { readonly spec: string; readonly pinned?: string },
  into: string,
  options: ToolOptions,
): Promise<string> {
  const { name, version } = packageOf(spec)
  const { directory, signal } = options
  // With a prefix, npm looks for no project above the directory.
  await runTool(
    'npm',
    ['pack', '--prefix=.', '--ignore-scripts', '--loglevel=error', '--', `${name}@${version}`],
    options,
  )
  const archive = join(directory, (await readdir(directory)).find((one) => one.endsWith('.tgz')) ?? '')
  const hash = createHash('sha512')
  for await (const chunk of createReadStream(archive)) hash.update(chunk as Buffer)
  const integrity = `sha512-${hash.digest('base64')}`
  if (pinned !== undefined && integrity !== pinned) {
    throw new NitroError('BuildFailed', `the registry has another ${spec} than when the release was made`)
  }
  await unpack(archive, into, { strip: 1, signal })
  return integrity
}
