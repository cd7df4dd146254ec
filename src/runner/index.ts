/** Keeps services running: who plans, who starts them, and how code gets to a host. */
export * from './codec.ts'
export type { Preparation, Prepared, Preparer } from './host/preparing.ts'
export { startHost } from './host/host.ts'
export type { HostOptions, RunningHost } from './host/host.ts'
export type * from './host/ports.ts'
export { type PlannerOptions, runPlanner } from './plan/planner.ts'
export { type PreparerOptions, createPreparer } from './prepare/preparer.ts'
