/**
 * The dispatch table and permission checks of the draws program (the random beacon). All commands except `draw` are
 * signed by members, and nodes verify the signature before proposing them. On BFT the machine does the work of `begin` and
 * `close`, and `settle` is co-signed.
 */
import type { drawMethods } from '../format/command.ts'
import { drawnKey } from '../format/draw-codec.ts'
import { drawsFlag } from '../format/flags.ts'
import { beginRound, closePhase, draw, drawKey, drawnValue, settle, speak, wantRound } from '../programs/draws.ts'
import { anyUser, checkedBeforeProposal } from './permissions.ts'
import type { PermissionCheck, Table } from './row.ts'

/** Drawing a name, and also reading its value, needs write permission on the key with that name. */
const mayDraw: PermissionCheck = (gate, caller, args) => gate.key(caller, 'write', drawnKey(args.rest()))

export const drawsTable: Table<typeof drawMethods> = {
  commands: {
    draw: { number: 1, flag: drawsFlag, bft: true, permission: mayDraw, handler: draw },
    want: { number: 2, flag: drawsFlag, bft: true, permission: checkedBeforeProposal, handler: wantRound },
    begin: { number: 3, flag: drawsFlag, bft: false, permission: checkedBeforeProposal, handler: beginRound },
    speak: { number: 4, flag: drawsFlag, bft: true, permission: checkedBeforeProposal, handler: speak },
    close: { number: 5, flag: drawsFlag, bft: false, permission: checkedBeforeProposal, handler: closePhase },
    settle: { number: 6, flag: drawsFlag, bft: false, permission: checkedBeforeProposal, handler: settle },
  },
  queries: {
    key: { flag: drawsFlag, bft: true, permission: anyUser, handler: drawKey },
    value: { flag: drawsFlag, bft: true, permission: mayDraw, handler: drawnValue },
  },
}
