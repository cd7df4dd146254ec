/** Keeps a double click or a held Enter key from pressing a button of the dashboard twice, however fast the first press is served. */

/** Spread these handlers onto a button, or onto an element that contains buttons. */
export const ignoringRepeats = {
  onClickCapture(event: MouseEvent): void {
    // `detail` also counts a first click on another element, such as the button that has opened the dialog.
    if (event.detail < 2 || (event.target as Element).closest('button') === null) return
    event.preventDefault()
    event.stopImmediatePropagation()
  },
  onKeyDownCapture(event: KeyboardEvent): void {
    if (event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault()
  },
}
