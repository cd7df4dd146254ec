/** The URL parameters of the Streams page. */
import { hrefOf } from '../components/route.ts'

export type StreamLocation = {
  readonly stream?: string | undefined
  /** The first name in the list of streams, or in that of a stream's groups. */
  readonly from?: string | undefined
  /** The group whose dead letters are listed in place of the stream's events. */
  readonly dead?: string | undefined
  /** The sequence of the newest event in the list. */
  readonly to?: string | undefined
  /** The sequence of the event that is open. */
  readonly event?: string | undefined
}

export const streamHref = (at: StreamLocation): string => hrefOf('streams', [], at)

export const sequenceOf = (typed = ''): number | undefined => (/^\d{1,15}$/.test(typed) ? Number(typed) : undefined)
