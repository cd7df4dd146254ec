/** Access to the browser's storage. */

/** If storage is disabled, the browser throws on every access. A login then lasts until the page is reloaded. */
export function tried<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch {
    return undefined
  }
}
