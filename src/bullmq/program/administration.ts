/** The operations on a queue as a whole: its metadata, its event stream, and the list of its clients. */
import { count, fittingOneValue, flag, list, name, optional, shape, textUpTo } from './checks.ts'
import { textBytesMax } from './limits.ts'
import type { Refusal } from './messages.ts'
import { operation } from './operation.ts'
import type { Queue } from './queue.ts'

/** The metadata is in the header, which most calls write. BullMQ uses six fields. */
const metaFieldsMax = 32

/** How long a client stays listed without a sign of life. */
const clientTtlMs = 30_000

const eventFieldsMax = 1000

interface MetaChange {
  readonly field: string
  /** Undefined removes the field. */
  readonly value?: string | undefined
}

/** Returns the number of fields that were added or removed. */
function changeMeta({ header }: Queue, changes: readonly MetaChange[]): number | Refusal {
  const meta = new Map(header.meta)
  let changed = 0
  for (const { field, value } of changes) {
    if (meta.has(field) === (value === undefined)) changed++
    if (value === undefined) meta.delete(field)
    else meta.set(field, value)
  }
  const ownFields = meta.size - Number(meta.has('paused'))
  if (ownFields > metaFieldsMax)
    return { refused: 'invalidArgument', problem: `a queue has at most ${metaFieldsMax} fields of metadata` }
  header.meta = [...meta]
  return changed
}

const customEvent = shape({
  event: name,
  fields: list(shape({ field: name, value: textUpTo(textBytesMax) }), eventFieldsMax),
  keep: count,
})

export const administrationOperations = {
  changeMeta: operation(list(shape({ field: name, value: optional(name) }), metaFieldsMax), changeMeta),

  pause: operation(shape({ isPaused: flag }), (queue, { isPaused }) => {
    changeMeta(queue, [{ field: 'paused', value: isPaused === true ? '1' : undefined }])
    queue.events.add(isPaused === true ? 'paused' : 'resumed', [])
  }),

  /** Adds a custom event, trims the stream to about `keep` events, and answers with the event's id. */
  publish: operation(fittingOneValue(customEvent, 'an event'), (queue, { event, fields, keep }) => {
    queue.events.limitTo(keep)
    const position = queue.events.add(
      event,
      fields.flatMap(({ field, value }) => [field, value]),
    )
    return `${queue.storage.revision}-${position}`
  }),

  /** One piece of trimming. Answers with the number of dropped events, which is 0 at the end. */
  trimEvents: operation(shape({ keep: count }), ({ events, header, storage }, { keep }) =>
    events.trim(header, keep, storage.roomLeft),
  ),

  /** Lists a worker or a listener for a while. Without `description`, it is taken off the list. */
  listClient: operation(
    shape({ id: name, description: optional(textUpTo(4096)) }),
    ({ storage, keys }, { id, description }) => {
      if (description === undefined) storage.delete(keys.client(id))
      else storage.put(keys.client(id), JSON.stringify(description), clientTtlMs)
    },
  ),
}
