/** The delays of an app's background loops, such as registry watches. They have jitter, so that processes don't all retry at once. */
import { Backoff, type Random } from '../../../../base/index.ts'

export const backgroundBackoff = (random: Random): Backoff => new Backoff(100, 5_000, random)
