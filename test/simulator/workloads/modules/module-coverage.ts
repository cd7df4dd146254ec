/**
 * Counts the situations of deployed WebAssembly modules that are visible only inside members, for the simulator's
 * coverage table.
 */
import { decodeValue } from '../../../../base/index.ts'
import type { ValueMap } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { decodeCommand, forEachCommandOf, moduleLimits } from '../../../../execution/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Picture } from '../../checkers/checker.ts'
import { tooManyIterations } from '../modules/probe.ts'
import type { Coverage } from '../../coverage-table/coverage.ts'

export class ModuleCoverage implements Picture {
  private readonly coverage: Coverage
  private readonly machines = new Map<string, Machine>()
  private index = 0
  private switchMs = Infinity

  constructor(coverage: Coverage) {
    this.coverage = coverage
  }

  down(node: string): void {
    this.machines.delete(node)
  }

  loaded(node: string, machine: Machine): void {
    const { logTime, modules } = machine
    if (this.machines.has(node) && modules.count > 0) this.coverage.hit('module: snapshot with modules installed')
    if (modules.nextSwitch(logTime) < Infinity) this.coverage.hit('module: state loaded before a switch')
    this.machines.set(node, machine)
  }

  applied(node: string, { data, index, type }: Entry, machine: Machine): void {
    this.machines.set(node, machine)
    if (index <= this.index) return
    this.index = index
    const { logTime, modules } = machine
    if (logTime >= this.switchMs && [...this.machines.values()].some((other) => other.modules.lateFor(logTime)))
      this.coverage.hit('module: member late for a switch')
    this.switchMs = modules.nextSwitch(logTime)
    if (type !== 'normal' || data.length === 0) return
    const spent = new Map<string, number>()
    forEachCommandOf(data, (command) => {
      const { args, method, program } = decodeCommand(command)
      if (modules.versions.inForce(program, logTime) === undefined) return
      const fuel = spent.get(program) ?? 0
      if (fuel >= moduleLimits.entryFuel) this.coverage.hit('module: call behind the fuel of its entry')
      if (method === 'loop' && (decodeValue(args) as ValueMap)['n'] === tooManyIterations)
        spent.set(program, fuel + moduleLimits.fuel)
    })
  }
}
