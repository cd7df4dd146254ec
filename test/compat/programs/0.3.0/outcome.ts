/** Turns a request that may be refused into a word that a program can print. */
import { isNitroError } from 'nitrostate'

export async function outcomeOf(request: Promise<unknown>): Promise<string> {
  try {
    await request
    return 'accepted'
  } catch (error) {
    if (isNitroError(error)) return error.code
    throw error
  }
}
