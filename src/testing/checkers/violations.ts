/**
 * Collects the property violations that checkers report. A run continues after a violation, so that later ones are
 * found too.
 */

/** A violation of a checked property. */
export interface Violation<Property extends string = string> {
  readonly property: Property
  readonly what: string
}

const keptMax = 100

/** Found violations. */
export class Violations<Property extends string = string> {
  readonly all: Violation<Property>[] = []

  /** Adds a violation. Only the first hundred are kept. */
  add(property: Property, what: string): void {
    if (this.all.length < keptMax) this.all.push({ property, what })
  }

  /** The violations, each as a sentence that begins with the property. */
  get found(): readonly string[] {
    return this.all.map(({ property, what }) => `${property}: ${what}`)
  }
}
