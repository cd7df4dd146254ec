/** The public API for the settings of a cluster, and for the size of its state. */
import type { ClusterSettings, FuelReport, SettingChanges, Usage } from '../../execution/codec.ts'
import type { ReadOptions, RequestOptions } from './engine.ts'

export type { ClusterSettings, FuelReport, SettingChanges, Shortage, Usage } from '../../execution/codec.ts'

/** The part of `admin` that reads and changes settings. */
export interface SettingsAdmin {
  /** Returns the settings that are in force. */
  settings(options?: ReadOptions): Promise<ClusterSettings>
  /**
   * Changes settings on all members at one point of the log, and returns those in force. Requires root. A lower quota
   * deletes nothing, but a lower bound of the history compacts it for good. Throws `InvalidArgument`.
   */
  configure(changes: SettingChanges, options?: RequestOptions): Promise<ClusterSettings>
  /** Returns the size of the state, and the members that are short of disk or memory. */
  usage(options?: ReadOptions): Promise<Usage>
  /** Returns how much fuel the members of a BFT cluster get, and have left. On Raft there is no limit. */
  fuel(options?: ReadOptions): Promise<FuelReport>
  /**
   * Sets the rate of fuel by an order that the operator has signed, as `nitrostate member fuel` does. Requires root.
   * Throws `PermissionDenied` for another signature, `Conflict` for an outdated order, and `ProtocolMismatch` on Raft.
   */
  setFuel(signed: Uint8Array, options?: RequestOptions): Promise<FuelReport>
}
