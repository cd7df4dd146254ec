/**
 * The targets of the RPC benchmark: the minimum ratio of our call rate to each other library's, by number of callers.
 */
import { atLeast } from '../harness/budget.ts'
import type { Budget } from '../harness/budget.ts'
import type { PeerName } from './names.ts'

interface Goal {
  readonly callers: number
  readonly against: PeerName
  readonly budget: Budget
}

const goal = (callers: number, against: PeerName, times: number): Goal => ({
  callers,
  against,
  budget: atLeast(times, 'x', `rate of calls, ${callers} calling, to ${against}`, against),
})

export const goals: readonly Goal[] = [
  goal(100, 'moleculer', 2),
  goal(100, 'grpc-js', 5),
  goal(100, 'connect', 5),
  goal(1, 'moleculer', 1),
  goal(1, 'grpc-js', 1),
  goal(1, 'connect', 1),
  goal(1, 'http', 1),
]
