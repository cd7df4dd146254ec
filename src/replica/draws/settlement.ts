/** Checks the signatures of draws that another member of a BFT cluster wants to settle, before this member co-signs. */
import { latin1 } from '../../../base/index.ts'
import { keyOf, statementFields, statements } from '../../../execution/index.ts'
import type { DrawsContext } from './context.ts'

/** Resolves with the reason to refuse, or with undefined. Throws `MalformedFrame`, `NotCanonical`. */
export async function checkSettlement(
  context: DrawsContext,
  args: Uint8Array,
  asker: number,
): Promise<string | undefined> {
  const { key, drawn } = statements.settle(statementFields(args))
  const shared = context.ceremony?.shared
  if (shared?.key !== key) return 'the key has been replaced'
  if (context.read((draws) => drawn.every(({ name }) => draws.has(latin1(name)))) !== true)
    return 'a name was not drawn'
  if (!(await context.isAble())) return context.unable
  if (context.sharing.verify === undefined) return 'its sharing port has no method verify'
  if (await context.sharing.verify({ key: keyOf(shared), drawn })) return undefined
  context.reportFault(asker, 'a member has asked to settle a draw with a false signature')
  return 'a signature is false'
}
