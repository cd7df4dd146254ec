/**
 * Windows refuses to replace a file, or to move a folder, while anyone has it open. Virus scanners and search indexers
 * briefly open every new file, and so does the scrubber.
 */
const busyCodes: ReadonlySet<unknown> = new Set(['EPERM', 'EACCES', 'EBUSY'])
const pauseMs = 20
const attemptsMax = 5000 / pauseMs

/** On Windows, repeats a call while its file is busy, for five seconds. Throws the system's errors. */
export async function retryWhileBusy(run: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      const isBusy = process.platform === 'win32' && busyCodes.has((error as NodeJS.ErrnoException).code)
      if (!isBusy || attempt === attemptsMax) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}
