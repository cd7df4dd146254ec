/** Builders for the values of the runners' keys, with defaults for the fields that a test omits. */
import type { Host, Report, DesiredState } from '../../../src/platform/runner/index.ts'

export const host = (changes: Partial<Host> = {}): Host => ({
  memoryMb: 1_024,
  labels: {},
  node: '24.0.0',
  address: '',
  ...changes,
})

export const wanted = (changes: Partial<DesiredState> = {}): DesiredState => ({
  release: 1,
  instances: 1,
  running: true,
  single: false,
  on: {},
  memoryMb: 0,
  ...changes,
})

export const reportOf = (changes: Partial<Report> = {}): Report => ({
  state: 'ready',
  since: 0,
  release: 1,
  pid: 1,
  address: '',
  restarts: 0,
  adopted: false,
  ...changes,
})
