/** The rows of the simulator's coverage table for gray failures, in which a part is broken but nothing has ended. */

/** The faults of the safety phase that need the settings and shortages of the log, which older releases lack. */
export const spaceFaultKinds = ['disk fills', 'all disks fill', 'quota', 'history settings'] as const

/** The gray failures of the safety phase. They overlap with all other faults. */
export const grayFaultKinds = [
  'hung disk',
  'silent links',
  'clients one way',
  'hung look-up',
  ...spaceFaultKinds,
] as const

/** The faults of the gray phase, in which one of them lasts and nothing else fails. */
export const lastingFaultKinds = [
  'hung disk',
  'frozen process',
  'member cut off',
  'member cut off from peers',
  'pair cut off',
  'silent peer links',
  'clients cut off',
  'silent client links',
  'hung look-up',
  'disk fills',
  'all disks fill',
] as const

export type LastingFaultKind = (typeof lastingFaultKinds)[number]

const others = [
  'gray phase: request ended in time',
  'space: refused for a quota',
  'space: refused for a disk',
  'space: growth accepted again',
] as const

export type GrayRow = (typeof others)[number] | `gray phase: ${LastingFaultKind}`

export const grayRows: readonly GrayRow[] = [
  ...lastingFaultKinds.map((kind) => `gray phase: ${kind}` as const),
  ...others,
]
