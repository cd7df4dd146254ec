import type { Engine } from '../../../src/api/index.ts'
import { CommandSession, QueryRetrier } from '../../../src/wire/index.ts'
import { seededRandom, VirtualTime } from '../../net/schedulers.ts'
import { MachineHost } from '../../support/machine-host.ts'

/** An `Engine` over an in-process state machine, without a node. */
export function engineOfMachine(): Engine {
  const time = new VirtualTime()
  const common = { channel: new MachineHost(), clock: time, scheduler: time, random: seededRandom(1) }
  const session = new CommandSession(common)
  const queries = new QueryRetrier(common)
  return {
    command: session.command.bind(session),
    query: queries.query.bind(queries),
    watch: () => {
      throw new Error('this engine has no watches')
    },
  }
}
