/** Names the state that the pages of one list show, and the member that keeps a view of it. Handles pass its text on without reading it. */
export interface ListView { readonly clusterId: string, readonly revision: number, readonly holder: string, readonly id: string }

/** The value of `view` that asks for a new one. */
export const NEW_VIEW = ''
/** A member closes a view after this long without a request, in ms. */
export const VIEW_IDLE_MS = 60_000

export const formatView = ({ clusterId, revision, holder, id }: ListView): string => `${clusterId}/${revision}/${holder}/${id}`

/** Returns undefined unless the text names a view. */
export function parseView (text: string | undefined): ListView | undefined {
  const parts = text === undefined ? null : /^(\w{1,64})\/(\d{1,16})\/(\w{1,128})\/(\w{1,32})$/.exec(text)
  return parts === null ? undefined : { clusterId: parts[1], revision: Number(parts[2]), holder: parts[3], id: parts[4] }
}
