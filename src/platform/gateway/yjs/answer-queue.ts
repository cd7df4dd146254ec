/**
 * The requests for documents on one connection. A request of a few bytes is answered with a whole document, so they are
 * answered one at a time, and only when the socket has drained.
 */
import type { Writable } from 'node:stream'

interface Request {
  readonly answer: () => Promise<void>
  readonly resolve: (answered?: Promise<void>) => void
}

export class AnswerQueue {
  private readonly socket: Writable
  /** By editor, in the order of arrival. An editor waits for one answer at a time. */
  private readonly waiting = new Map<object, Request>()
  private isAnswering = false

  constructor(socket: Writable) {
    this.socket = socket
    socket.on('drain', () => this.advance())
  }

  /** Calls `answer` at the editor's turn, and settles as that does. */
  add(editor: object, answer: () => Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.set(editor, { answer, resolve })
      this.advance()
    })
  }

  /** If the editor's request still waits, it resolves without an answer. */
  cancel(editor: object): void {
    this.waiting.get(editor)?.resolve()
    this.waiting.delete(editor)
  }

  private advance(): void {
    if (this.isAnswering || this.socket.writableNeedDrain) return
    const [next] = this.waiting
    if (next === undefined) return
    const [editor, { answer, resolve }] = next
    this.waiting.delete(editor)
    this.isAnswering = true
    resolve(
      answer().finally(() => {
        this.isAnswering = false
        this.advance()
      }),
    )
  }
}
