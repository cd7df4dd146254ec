/** The public API for the settings of a cluster, and for the size of its state. */
import type { ClusterSettings, SettingChanges, Usage } from '../../execution/codec.ts'
import type { ReadOptions, RequestOptions } from './engine.ts'

export type { ClusterSettings, SettingChanges, Shortage, Usage } from '../../execution/codec.ts'

/** The part of `admin` that reads and changes settings. A member of a release before 0.3.0 answers `UnknownProgram`. */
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
}
