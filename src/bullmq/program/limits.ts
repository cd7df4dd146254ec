/** The limits of the program. They decide results, so they belong to its version. */

/** The JSON of a payload, result, progress value or log row. It leaves room in a value of 1 MiB for the event around it. */
export const textBytesMax = 1_000_000

/** A queue's name, an id or a token, as JSON. The longest key has four of them. */
export const nameBytesMax = 1000

/** The id of a scheduler is a part of the ids of its jobs. */
export const schedulerIdBytesMax = 950

export const operationsPerCallMax = 1000

/** BullMQ's highest priority. */
export const priorityMax = 2 ** 21 - 1

/** Returns the size of a text in UTF-8 if it exceeds `limit`. Most texts are too short to need counting. */
export function bytesBeyond(limit: number, text: string): number | undefined {
  if (text.length * 3 <= limit) return undefined
  let bytes = text.length
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    const isSurrogate = unit >= 0xd800 && unit <= 0xdfff
    if (unit >= 0x80) bytes += unit < 0x800 || isSurrogate ? 1 : 2
  }
  return bytes > limit ? bytes : undefined
}
