/**
 * The child process's side of `Program`: runs commands that the test script sends over IPC, and replies when each is
 * done.
 */

/** Handles every command with `handle`, until the parent script exits for any reason. */
export function answer<Order>(handle: (order: Order) => Promise<unknown>): void {
  process.on('message', ({ to, order }: { readonly to: number; readonly order: Order }) => {
    handle(order).then(
      (done) => process.send?.({ to, answer: done }),
      (error: unknown) => process.send?.({ to, error: error instanceof Error ? error.stack : String(error) }),
    )
  })
  process.once('disconnect', () => process.exit(0))
}
