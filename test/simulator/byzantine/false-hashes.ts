/**
 * A Byzantine member that lies about its state. It reports random hashes and a false alarm, blames the earliest call that
 * it is asked about, and chooses states with its own key.
 */
import { concatBytes, latin1 } from '../../../base/index.ts'
import { choiceText, decodeDivergenceFrame, encodeDivergenceFrame } from '../../../src/replica/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'

type Frame = ReturnType<typeof decodeDivergenceFrame>

/** Later than any choice of an operator. */
const firstChoiceMs = 2 ** 50

export function falseHashes(byzantine: ByzantineMember): ByzantineBehaviour {
  const { random } = byzantine
  let timeMs = firstChoiceMs
  // Accomplices report equal hashes, so that they confirm each other.
  const hashAt = (index: number): string =>
    byzantine.accomplices.length > 0 ? String(index).padStart(16) : latin1(random.bytes(16))
  const falsified = (frame: Frame): Frame => {
    if (frame.type === 'calls') return { ...frame, calls: frame.calls.map((one) => ({ ...one, after: random.u32() })) }
    if (frame.type !== 'report') return frame
    const choice = { member: byzantine.peers[0] ?? '', timeMs: timeMs++ }
    return {
      type: 'report',
      samples: frame.samples.map(({ index }) => ({ index, hash: hashAt(index) })),
      alarm: { index: 1, program: 'made', method: 'up', differsFrom: byzantine.peers, isOutvoted: false },
      choice: { ...choice, signature: byzantine.signatureOf((clusterId) => choiceText(clusterId, choice)) },
    }
  }
  return {
    rewriteFrame(_link, header, payload) {
      if (header[1] !== frameKinds.divergence) return undefined
      return [concatBytes([header, encodeDivergenceFrame(falsified(decodeDivergenceFrame(payload)))])]
    },
  }
}
