/**
 * The exemptions of the checkers: the cases in which a checker accepts what would otherwise violate its property. Runs
 * count each use in their coverage, so that an exemption that swallows most of a check is noticed. Unlike other rows,
 * an exemption may stay at zero.
 */

/** The exemptions of the standard checkers, which watch every cluster. Each name begins with the property. */
export const standardExemptions = [] as const

/** The exemptions of the checkers that workloads add. */
export const workloadExemptions = [
  'due times run once: the runner had another schedule',
  'due times run once: due during a long run',
  'due times run once: due during a run that lost its runner',
  'due times run once: a fault came between the record and the run',
  'due times run once: the runner could not know that an instance was up',
] as const

export const exemptions = [...standardExemptions, ...workloadExemptions] as const

export type Exemption = (typeof exemptions)[number]

/** Counts one use of an exemption. It returns true, so that it can end the condition under which the exemption applies. */
export type Exempt = (exemption: Exemption) => true
