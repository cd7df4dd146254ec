/**
 * The exports of the runner, which keeps services running: the planner, the host supervisor and the preparation of
 * code.
 */
export * from './codec.ts'
export type { Preparation, PreparedRelease, Preparer } from './host/preparing.ts'
export { startHost } from './host/host.ts'
export type { HostOptions, RunningHost } from './host/host.ts'
export type * from './host/ports.ts'
export { type PlannerOptions, runPlanner } from './plan/planner.ts'
export { type PreparerOptions, createPreparer } from './prepare/preparer.ts'
export { fetchLogs, fetchStats } from './client.ts'
export type { RunnerClient, OfHost, RunnerFailure } from './client.ts'
export { startRunner } from './runner.ts'
export type { Runner, RunnerOptions } from './runner.ts'
export { openMachine } from './system/machine.ts'
export { endServices } from './system/stop-services.ts'
