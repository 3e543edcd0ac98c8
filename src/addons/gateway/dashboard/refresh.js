import { act } from './dom.js'

/** Loads the data of a page again and again while it is open. */
export function refreshing (everyMs, load) {
  let present
  return {
    start (app) {
      const own = {}
      present = own
      const again = async () => {
        if (present !== own) return
        await act(async () => { await load(app) })()
        setTimeout(again, everyMs)
      }
      void again()
    },
    stop () { present = undefined }
  }
}
