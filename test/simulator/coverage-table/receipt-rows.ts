/** The rows of the simulator's coverage table for runs with verifying clients (`test/sim/receipts`). */

/** What a Byzantine member does with a signed frame that a client has sent to it. */
export const answerLies = [
  'withheld frame',
  'withheld answer',
  'late answer',
  'false refusal',
  'altered answer',
  'old answer',
  'answer of another user',
  'taken acquire id',
  'too few signatures',
  'repeated signatures',
  'misnamed signatures',
  'borrowed signatures',
  'former members',
  'false history',
  'other cluster',
] as const

/** What Byzantine members put into batches of their own. */
export const commandLies = [
  'replayed frames',
  'altered frame',
  'frame of another cluster',
  'frame with another key',
  'frame without a session',
  'too many commands',
  'too many frames',
  'foreign session',
  'foreign lease',
  'foreign keys',
  'unsigned commands',
  'stolen invite',
] as const

const otherLies = [
  'false watch',
  'false cosignature',
  'reused number',
  'bad frame',
  'false change',
  'planted key',
] as const

export const lies = [...answerLies, ...commandLies, ...otherLies] as const

export type AnswerLie = (typeof answerLies)[number]
export type CommandLie = (typeof commandLies)[number]
export type Lie = (typeof lies)[number]

export const receiptRows = [
  'receipt: accepted',
  'receipt: accepted after a change of members',
  'receipt: accepted for a refusal',
  'receipt: a liar was left for a false one',
  'receipt: signatures required',
  'receipt: review outdated',
  'receipt: invite redeemed',
  'receipt: key withdrawn and added again',
  'receipt: request ended in time',
  'liar: deceiver',
  ...lies.map((lie) => `lie: ${lie}` as const),
] as const
