/** Options for restores by several members that leave the clock out: the cluster continues 10^9 above its backup. */
export const withoutClock = { minRevision: 1, clock: { wallMs: () => 0, monotonicMs: () => 0 } }
