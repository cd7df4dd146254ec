/**
 * Finds the files that a process loaded although embedding a plain node should not need them: platform, TLS and BFT
 * code.
 */
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const unwanted = {
  guests: /^dist\/src\/(?:platform|server|cli|testing)\//,
  certificates:
    /^dist\/(?:net\/sockets\/(?:tls|handshake-limiter)|src\/identity\/issuing)\.js$|node_modules\/(?:@peculiar|jose)\//,
  bft: /^dist\/(?:consensus|src\/replica)\/simplex\//,
}

/**
 * Classifies the URLs of loaded scripts. Throws if no file of the engine is among them, which means that recording
 * failed.
 */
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
