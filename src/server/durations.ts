/** Reads durations as settings and flags spell them: `90s`, `7d`. */

export const timeUnits = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const

/** Reads `500ms`, `1.5m` or `7d`. NaN for anything else, and for a number without a unit. */
export function millisecondsOf(text: string): number {
  const [, number, unit = 'ms'] = /^(\d+(?:\.\d+)?)(ms|[smhd])$/i.exec(text.trim()) ?? []
  return Math.round(Number(number) * timeUnits[unit.toLowerCase() as keyof typeof timeUnits])
}
