/** What Redis has answered to the first random sequences, as a short hash for each step. The test that replays them needs no Redis. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'

export const recordedSeeds = Array.from({ length: 12 }, (_, at) => at + 1)

const file = new URL('recording.txt', import.meta.url)

export function hashesOf(observations: readonly unknown[]): string[] {
  return observations.map((one) => createHash('sha256').update(JSON.stringify(one)).digest('hex').slice(0, 4))
}

/** The hashes of each seed of `recordedSeeds`. */
export function readRecording(): string[][] {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
  return lines.map((line) => line.split(' '))
}

export function writeRecording(hashes: readonly string[][]): void {
  writeFileSync(file, hashes.map((line) => `${line.join(' ')}\n`).join(''))
}
