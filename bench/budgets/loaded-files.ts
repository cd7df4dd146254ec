/**
 * Finds the files that a process loaded although embedding a plain node should not need them: platform, TLS and BFT
 * code.
 */
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { sourcesIn } from '../harness/chunks.ts'

const unwanted = {
  guests: /^src\/(?:platform|server|cli|testing)\//,
  certificates:
    /^(?:net\/sockets\/(?:tls|handshake-limiter)|src\/identity\/issuing)\.ts$|node_modules\/(?:@peculiar|jose)\//,
  bft: /^(?:consensus|src\/replica)\/simplex\//,
}

/**
 * Classifies the sources and libraries of loaded scripts. Throws if no file of the engine is among them, which means that recording
 * failed.
 */
export function unwantedOf(
  urls: readonly string[],
  root: string,
): Record<keyof typeof unwanted | 'all', readonly string[]> {
  const paths = urls.flatMap((url) =>
    url.startsWith('file:') ? [fileURLToPath(url)] : url.startsWith('/') ? [url] : [],
  )
  const all = [...new Set(paths)].flatMap((path) => {
    const name = relative(root, path)
    return name.startsWith('dist/') ? sourcesIn(path).map((source) => source.path) : [name]
  })
  if (!all.some((path) => path.startsWith('src/node/'))) throw new Error('no file of the engine was recorded')
  const matching = (pattern: RegExp): string[] => all.filter((path) => pattern.test(path))
  return {
    all,
    guests: matching(unwanted.guests),
    certificates: matching(unwanted.certificates),
    bft: matching(unwanted.bft),
  }
}
