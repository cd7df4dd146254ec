/** Recognizes the folders that a runner deletes together with their releases. */
import { isWithin } from './directory-copy.ts'

/** Whether a path, which need not exist, lies among the releases of the runner that has started this process. */
export async function isInRelease(path: string): Promise<boolean> {
  const { NITROSTATE_RELEASES_DIR: releases = '' } = process.env
  return releases !== '' && isWithin(path, releases)
}
