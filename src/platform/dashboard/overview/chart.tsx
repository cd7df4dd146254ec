/** The dashboard's line chart of the last few minutes, with a table of its values. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { clockText, countText, durationText } from '../components/format.ts'
import { axisSpanMs, axisTop, spanMaxMs, timeLabels, valueLabels } from './axes.ts'

export interface Point {
  readonly at: number
  /** Undefined is a gap in the line. */
  readonly value: number | undefined
}

export interface ChartProps {
  readonly title: string
  readonly unit: string
  /** Oldest first. */
  readonly points: readonly Point[]
  /** The minimum top of the y-axis, so that noise does not look like a spike. */
  readonly least: number
}

const width = 300
const height = 64

/** The stretches without gaps, each as its `x,y` pairs. */
function stretchesOf(points: readonly Point[], spanMs: number, top: number): readonly (readonly [number, number][])[] {
  const end = points.at(-1)?.at ?? 0
  const stretches: [number, number][][] = [[]]
  for (const { at, value } of points) {
    if (value === undefined) stretches.push([])
    else stretches.at(-1)?.push([width * (1 - (end - at) / spanMs), height * (1 - value / top)])
  }
  return stretches.filter((one) => one.length > 0)
}

/** The labels are outside the drawing, which is stretched to the card's width. Screen readers get the table instead. */
function Axis({ name, labels }: { readonly name: 'x' | 'y'; readonly labels: readonly string[] }): VNode {
  return (
    <div class={`axis ${name}`} aria-hidden="true">
      {labels.map((label) => (
        <span>{label}</span>
      ))}
    </div>
  )
}

export function Chart({ title, unit, points: all, least }: ChartProps): VNode {
  const end = all.at(-1)?.at ?? 0
  // Browsers slow the timers of a hidden tab, so its samples can be much older.
  const points = all.filter(({ at }) => end - at <= spanMaxMs)
  const [isOpen, setOpen] = useState(false)
  const textOf = (value: number | undefined): string => (value === undefined ? '–' : countText(value))
  const most = Math.max(0, ...points.map(({ value }) => value ?? 0))
  const first = points.find(({ value }) => value !== undefined)
  const spanMs = axisSpanMs(end - (first?.at ?? end))
  const top = axisTop(Math.max(least, most))
  const stretches = stretchesOf(points, spanMs, top)
  const line = (stretch: readonly [number, number][]): string => `M${stretch.join('L')}h0`
  const summary = `last ${durationText(spanMs)}, at most ${textOf(most)}`
  return (
    <section class="card chart">
      <h2>{title}</h2>
      <p>
        <strong>{textOf(points.at(-1)?.value)}</strong> <span class="muted">{unit}</span>
      </p>
      <div class="plot">
        <Axis name="y" labels={valueLabels(top)} />
        <svg
          viewBox={`0 0 ${width} ${height}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title}: ${summary} ${unit}`}
        >
          <path class="grid" d={`M0,0H${width}M0,${height / 2}H${width}`} />
          <path class="frame" d={`M0,0V${height}H${width}v3M${width / 2},${height}v3M0,${height}v3`} />
          <path class="area" d={stretches.map((one) => `${line(one)}V${height}H${one[0]?.[0]}Z`).join('')} />
          <path class="line" d={stretches.map(line).join('')} />
        </svg>
        <Axis name="x" labels={timeLabels(spanMs)} />
      </div>
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary class="hint">Table of the {summary}</summary>
        <div class="values" tabIndex={0} role="group" aria-label={`${title}, newest first`}>
          <table>
            <thead>
              <tr>
                <th scope="col">Time</th>
                <th scope="col" class="number">
                  {unit}
                </th>
              </tr>
            </thead>
            <tbody>
              {(isOpen ? points.toReversed() : []).map(({ at, value }) => (
                <tr key={at}>
                  <td>{clockText(at)}</td>
                  <td class="number">{textOf(value)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      </details>
    </section>
  )
}
