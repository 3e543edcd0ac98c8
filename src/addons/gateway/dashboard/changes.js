/** Guards the buttons and forms that change something. */

/** The buttons rest for this many ms after a change, because the second click of a pair may hit a button that has just moved there. */
const REST_MS = 500
const BUTTONS = 'button[data-changes], form[data-changes] button'

let isBusy = false

/** Returns whether the user has switched changes on. */
export const mayChange = () => document.querySelector('#changes input').checked

/** Shows on all these buttons whether they work now. Unlike `disabled`, that leaves the focus on them. */
export function markButtons () {
  for (const button of document.querySelectorAll(BUTTONS)) button.ariaDisabled = isBusy ? 'true' : null
}

/** Runs the handler of an event, if changes are on, no other one is under way, and the event is not the end of a double click. */
export async function runChange (handler, event) {
  event.preventDefault()
  if (!mayChange() || isBusy || event.detail > 1) return
  isBusy = true
  markButtons()
  await handler(event)
  setTimeout(() => {
    isBusy = false
    markButtons()
  }, REST_MS)
}
