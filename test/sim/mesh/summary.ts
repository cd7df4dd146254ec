/** Summarizes the results of mesh simulations as lines of text. */
import type { MeshFacts } from './runs.ts'

const titles = { loss: 'at 30 % loss', faults: 'with partitions, pauses and kills', hour: 'for an hour at 5 % loss' }

export function meshSummary(all: readonly MeshFacts[]): string[] {
  const sizes = [...new Set(all.map(({ size }) => size))].sort((a, b) => a - b)
  return sizes.flatMap((size) => linesOf(size, all))
}

function linesOf(size: number, all: readonly MeshFacts[]): string[] {
  return Object.entries(titles).flatMap(([kind, title]) => {
    const runs = all.filter((one) => one.kind === kind && one.size === size)
    if (runs.length === 0) return []
    const each = (name: Exclude<keyof MeshFacts, 'kind'>): number[] => runs.map((one) => one[name])
    const foundSeconds = (Math.max(...each('foundMs')) / 1000).toFixed(1)
    return [
      `meshes of ${size} ${title}: ${runs.length} runs, ${sum(each('arrived'))} of ${sum(each('due'))} messages arrived`,
      `  ${kind === 'hour' ? 'throughout' : 'before and after'}: ${sum(each('falseDeaths'))} living declared dead; ` +
        `${sum(each('kills'))} killed, found in at most ${foundSeconds} s`,
      `  idle: at most ${Math.ceil(Math.max(...each('idleRate')))} bytes a second on a link`,
    ]
  })
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0)
}
