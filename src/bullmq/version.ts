/** Refuses versions of BullMQ whose interface for backends is another one. BullMQ itself is never loaded. */
import { createRequire } from 'node:module'
import { NitroError } from '../../base/index.ts'

const supportedMajor = 6

/** Undefined if there is no package to find, as in an application that is bundled with its dependencies. */
export function installedBullmqVersion(): string | undefined {
  try {
    return (createRequire(import.meta.url)('bullmq/package.json') as { readonly version: string }).version
  } catch {
    return undefined
  }
}

/** Throws `UnsupportedVersion`. */
export function checkBullmqVersion(version: string | undefined): void {
  if (version === undefined || Number.parseInt(version, 10) === supportedMajor) return
  const advice = `run "npm install bullmq@${supportedMajor}"`
  throw new NitroError(
    'UnsupportedVersion',
    `nitrostate/bullmq needs BullMQ ${supportedMajor}, not ${version}: ${advice}`,
  )
}
