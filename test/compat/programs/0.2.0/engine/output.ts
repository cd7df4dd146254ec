/** How the programs of this folder print and wait. Web pages use it, too. */

/** Prints a line that is the same in every run. */
export function print(what: string, value: unknown): void {
  console.log(what, JSON.stringify(value, readable))
}

/** Prints a line that depends on the run that wrote the data, such as a revision or a random value. */
export function printVarying(what: string, value: unknown): void {
  print(`~ ${what}`, value)
}

function readable(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return `${value}n`
  return value instanceof Uint8Array ? hex(value) : value
}

export function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** Polls a condition, and throws if it does not hold within a minute. */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 60_000
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`not within a minute: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}
