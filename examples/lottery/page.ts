/// <reference lib="dom" />
/**
 * The web page of the lottery example. It computes the draw's name and the winner itself, and verifies the draw with
 * the public key in its URL.
 */
import { pick, verifyDraw } from 'nitrostate/draws'
import { nameOf, type Lottery } from './rules.ts'

const find = <T extends HTMLElement>(selector: string): T => document.querySelector<T>(selector) as T
const key = location.hash.slice(1)
find('#key').textContent = key || 'There is none. Open the link that the organiser has published.'
addEventListener('hashchange', () => location.reload())

/** The draw's name, if this page saw it before the value was published. */
let announced: string | undefined

function showResult(state: 'waiting' | 'checked' | 'refused', text: string): void {
  Object.assign(find('#result'), { className: state, textContent: text })
}

async function show({ entrants, isClosed, draw }: Lottery): Promise<void> {
  const name = isClosed ? await nameOf(entrants) : undefined
  // Entrants are untrusted input, so they are rendered as text, never as HTML.
  const items = entrants.map((entrant) => Object.assign(document.createElement('li'), { textContent: entrant }))
  find('#entrants').replaceChildren(...items)
  find('form').hidden = isClosed
  find('#name').textContent = name ?? 'It follows from the list, once that is closed.'
  find('#proof').textContent = draw === undefined ? '' : `value ${String(draw.value)}\nproof ${String(draw.proof)}`

  if (!/^[0-9a-f]{192}$/i.test(key)) {
    return showResult(
      'waiting',
      'The key in your link is missing or cut, so nothing can be checked. Open the whole link.',
    )
  }
  if (announced !== undefined && name !== announced)
    return showResult('refused', 'The list has changed after it was closed.')
  if (name === undefined) return showResult('waiting', 'The list is open.')
  if (draw === undefined) {
    announced = name
    return showResult('waiting', 'The list is closed. The draw comes next.')
  }
  if (!verifyDraw(key, name, draw)) return showResult('refused', 'This is not the draw of this list under your key.')
  const winner = pick(draw.value, entrants.length)
  items[winner]?.classList.add('winner')
  const order =
    announced === undefined
      ? 'It came too late to see the list before the draw: compare the name with somebody who did.'
      : 'It saw this list before the value was shown.'
  showResult('checked', `Number ${winner + 1} wins: ${entrants[winner]}\nYour browser has checked the draw. ${order}`)
}

let shown = ''
async function poll(): Promise<void> {
  setTimeout(() => void poll(), 1_000)
  const text = await fetch('/lottery.json').then(
    (answer) => answer.text(),
    () => shown,
  )
  if (text !== shown) await show(JSON.parse((shown = text)) as Lottery)
}
void poll()

async function enter(input: HTMLInputElement): Promise<void> {
  const answer = await fetch('/enter', { method: 'POST', body: input.value }).catch(() => undefined)
  find('output').textContent = (await answer?.text()) ?? 'The organiser does not answer.'
  if (answer?.ok === true) input.value = ''
}
find('form').addEventListener('submit', (event) => {
  event.preventDefault()
  void enter(find('input'))
})
