/** The named durability points of nodes. A run may cut a node's power there. */
export const durabilityPoints = [
  'bootstrap:before-form',
  'bootstrap:intent-saved',
  'segment:after-remove',
  'segment:after-rename',
  'segment:before-remove',
  'segment:before-rename',
  'state:after-marker',
  'state:after-pointer',
  'state:after-values',
  'state:after-write',
  'state:before-pointer',
  'state:before-replacement-write',
  'state:before-write',
  'wal:after-sync',
  'wal:after-write',
  'wal:before-write',
  'witness:after-sync',
  'witness:before-sync',
  'witness:before-write',
] as const

export type DurabilityPoint = (typeof durabilityPoints)[number]
