/** Byzantine behaviours for a real server of a BFT cluster, as patches to its sources. */
import type { Patch } from '../harness/index.ts'

/** The behaviour that leaves evidence. */
export const votesTwice = 'votes for and against each block'
/** The behaviour that deceives the member's own clients. */
export const answersFalsely = 'answers its clients falsely'

/** Patches by behaviour. Undefined means that the member does not run. */
export const behaviours: Readonly<Record<string, readonly Patch[] | undefined>> = {
  [votesTwice]: [
    {
      file: 'consensus/simplex/voter.ts',
      find: "const vote = this.signed('finalize', view, hash)",
      replace:
        "const against = this.signed('nullify', view, '');\n" +
        "        this.cast(against, { type: 'vote', vote: against });\n" +
        "        const vote = this.signed('finalize', view, hash);",
    },
  ],
  'tells its blocks only to some': [
    {
      file: 'src/replica/simplex/outbox.ts',
      find: 'return to === 0 ? this.options.others() : [to]',
      replace:
        'this.told = (this.told ?? 0) + 1;\n' +
        '        return to === 0 ? this.options.others().slice(0, 1 + (this.told % 3)) : [to];',
    },
  ],
  [answersFalsely]: [
    {
      file: 'src/node/client-results.ts',
      find: "this.batch.addAnswer(tag, this.sendsMessages || typeof answer === 'number' ? answer : withoutMessage(answer))",
      replace:
        "const isLong = typeof answer !== 'number' && answer.length > 16;\n" +
        '        const lie = isLong ? answer.with(-1, answer.at(-1) ^ 1) : answer;\n' +
        "        this.batch.addAnswer(tag, typeof answer === 'number' ? answer + 1 : lie);",
    },
  ],
  'has a clock of its own': [
    {
      file: 'src/replica/simplex/vote-clock.ts',
      find: 'clock: logClock.now(), wall: Math.floor(clock.wallMs())',
      replace: 'clock: Math.floor(Math.random() * 2 ** 32), wall: Math.floor(Math.random() * 2 ** 32)',
    },
  ],
  'is not there': undefined,
}
