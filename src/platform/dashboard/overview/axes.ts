/** Chooses the ranges and labels of a chart's axes. Each axis has a label at both ends and in the middle. */

/** The smallest round number that is at least `most`, and whose half is round too. */
export function axisTop(most: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, most)))
  return unit * ([1, 2, 3, 4, 5, 6, 8].find((times) => times * unit >= most) ?? 10)
}

const compact = new Intl.NumberFormat('en-US', { notation: 'compact', maximumFractionDigits: 1 })

/** From the top down: `3K`, `1.5K`, `0`. */
export function valueLabels(top: number): readonly string[] {
  return [top, top / 2, 0].map((value) => compact.format(value))
}

export const spanMaxMs = 120_000

/** The time axis grows in steps, so that its labels do not change with every sample. */
export function axisSpanMs(sampledMs: number): number {
  return [20_000, 60_000].find((spanMs) => spanMs >= sampledMs) ?? spanMaxMs
}

/** From left to right: `1 min ago`, `30 s ago`, `now`. */
export function timeLabels(spanMs: number): readonly string[] {
  const ago = (ms: number): string => (ms < 60_000 ? `${ms / 1000} s ago` : `${ms / 60_000} min ago`)
  return [ago(spanMs), ago(spanMs / 2), 'now']
}
