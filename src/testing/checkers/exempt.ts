/** The cases in which the checks of every cluster accept what would otherwise violate a property. Each name begins with the property. */
export const basicExemptions = [
  'election safety: a voter is in a later term',
  'state survives crashes: the disk was damaged',
  'state survives crashes: no state was open at the crash',
  'acknowledged is kept: a delete was not acknowledged',
  'nodes stay up: a pause or a hanging disk has held up a stop',
  'nodes stay up: the member was replaced again',
  'nodes stay up: the release lacks an active flag',
  'nodes stay up: the node is Byzantine or was taken out',
  'nodes stay up: its disk or its engine has failed',
] as const

/** Reports one use of an exemption. It returns true, so that it can end the condition under which the exemption applies. */
export type Exempt = (exemption: (typeof basicExemptions)[number]) => true
