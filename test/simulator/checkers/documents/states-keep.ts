/** Checks "states keep updates": each update that watches can get from a loaded state is the one that the log has. */
import { equalBytes, isNitroError } from '../../../../base/index.ts'
import { inPartsVersion, readDocumentKey } from '../../../../execution/index.ts'
import type { EventView, Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { DocumentLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

export class StatesKeepUpdates implements Checker {
  readonly property = 'states keep updates'
  private readonly log: DocumentLog
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(log: DocumentLog, report: Report, exempt: Exempt) {
    this.log = log
    this.report = report
    this.exempt = exempt
  }

  loaded(node: string, machine: Machine): void {
    if (!this.log.whole) return
    const all = [...this.log.all.values()].flatMap(({ updates }) => updates)
    const logged = new Map(all.map(({ revision, update }) => [revision, update]))
    const check = (event: EventView): boolean => {
      if (readDocumentKey(event.key)?.kind !== 'update' || event.version > inPartsVersion) return true
      const update = logged.get(event.revision)
      if (update === undefined || !equalBytes(update, event.value()))
        this.report(`${node} has another update at revision ${event.revision} than the log`)
      return true
    }
    try {
      machine.documents.visitEvents(machine.documentCompactRevision, check)
    } catch (error) {
      // The member finds damage of its disk by itself.
      if (!isNitroError(error, 'StateDamaged')) throw error
      this.exempt('states keep updates: the state is damaged')
    }
  }
}
