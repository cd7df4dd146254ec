/** What a process that only embeds a plain node must not load. */
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const unwanted = {
  guests: /^dist\/src\/(?:platform|server|cli|testing)\//,
  certificates:
    /^dist\/(?:net\/sockets\/(?:tls|handshake-turns)|src\/identity\/issuing)\.js$|node_modules\/(?:@peculiar|jose)\//,
  bft: /^dist\/(?:consensus|src\/replica)\/simplex\//,
}

/** Sorts the addresses of loaded scripts. Throws if the engine is not among them: then nothing was recorded. */
export function unwantedOf(
  urls: readonly string[],
  root: string,
): Record<keyof typeof unwanted | 'all', readonly string[]> {
  const paths = urls.flatMap((url) =>
    url.startsWith('file:') ? [fileURLToPath(url)] : url.startsWith('/') ? [url] : [],
  )
  const all = [...new Set(paths)].map((path) => relative(root, path))
  if (!all.some((path) => path.startsWith('dist/src/node/'))) throw new Error('no file of the engine was recorded')
  const matching = (pattern: RegExp): string[] => all.filter((path) => pattern.test(path))
  return {
    all,
    guests: matching(unwanted.guests),
    certificates: matching(unwanted.certificates),
    bft: matching(unwanted.bft),
  }
}
