/** Adds to the configuration of Next.js, and reads back what a build has recorded of it. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { NitroError } from '../../base/index.ts'
import { findScript } from '../node/index.ts'
import type { Build } from './interfaces.ts'

interface NextConfig {
  readonly cacheHandler?: string
  readonly cacheHandlers?: object
  readonly env?: { readonly nitrostateBuiltAtMs?: string }
  readonly serverExternalPackages?: readonly string[]
}

interface Preview {
  readonly previewModeId: string
}

interface PrerenderManifest {
  readonly notFoundRoutes: readonly string[]
  /** Next.js has deprecated this field in favour of a file of its own. */
  readonly preview?: Preview
}

/**
 * Returns the configuration of Next.js with NitroState's cache handler as `cacheHandler`, and as `default` and `remote` of
 * `cacheHandlers`. It keeps `nitrostate` out of the server's bundles. Throws `InvalidArgument` if the configuration is a function,
 * or has one of these handlers already, since `revalidateTag` would then reach only a part of the cache.
 */
export function withNitroState<Config extends object>(config: Config = {} as Config): Config {
  if (typeof config === 'function' || 'then' in config)
    throw new NitroError('InvalidArgument', 'withNitroState takes an object: call it inside your function')
  const { cacheHandler, cacheHandlers = {}, env, serverExternalPackages = [] }: NextConfig = config
  if (cacheHandler !== undefined || 'default' in cacheHandlers || 'remote' in cacheHandlers)
    throw new NitroError(
      'InvalidArgument',
      'withNitroState sets the cache handlers: remove cacheHandler, and default and remote of cacheHandlers',
    )
  const handler = fileURLToPath(findScript('next/cache-handler'))
  return {
    ...config,
    cacheHandler: handler,
    cacheHandlers: { ...cacheHandlers, default: handler, remote: handler },
    env: { ...env, nitrostateBuiltAtMs: String(Date.now()) },
    serverExternalPackages: [...serverExternalPackages, 'nitrostate'],
  }
}

/**
 * `BUILD_ID` alone does not tell builds apart: it is constant with a `deploymentId`. Nor do the dates of files tell when they were
 * built, since copying may change them. A build that has not recorded its time counts as older than every revalidation.
 */
export function readBuild(serverDistDir: string): Build {
  const read = (name: string): string => readFileSync(join(serverDistDir, '..', name), 'utf8')
  const recorded = read('required-server-files.json')
  const { env } = (JSON.parse(recorded) as { readonly config: NextConfig }).config
  const id = createHash('sha256')
    .update(JSON.stringify([recorded, read('BUILD_ID'), process.env['NEXT_DEPLOYMENT_ID']]))
    .digest('base64url')
  const { notFoundRoutes, preview } = JSON.parse(read('prerender-manifest.json')) as PrerenderManifest
  const { previewModeId } = preview ?? (JSON.parse(read('server/preview-props.json')) as Preview)
  const builtAtMs = Number(env?.nitrostateBuiltAtMs ?? 0)
  return { id, builtAtMs, notFound: new Set(notFoundRoutes), revalidationSecret: previewModeId }
}
