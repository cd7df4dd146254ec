/**
 * Reserves the highest sixteenth of all writer ids for substitutes (`substitutes.ts`), so that the list of an update's
 * writers shows whether it can have one. Releases before 0.4.0 also give these ids to ordinary writers.
 */
const firstSubstituteId = 0xf000_0000

export function isSubstituteId(rid: number): boolean {
  return rid >= firstSubstituteId
}

/** Both take a random number of 32 bits. */
export function substituteId(random: number): number {
  return (random | firstSubstituteId) >>> 0
}

export function ordinaryId(random: number): number {
  return random % firstSubstituteId
}
