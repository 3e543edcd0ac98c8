const SERVING_STATES: readonly string[] = ['leader', 'follower', 'candidate']

/** Whether a node in this state is a running member of its group. It serves requests if the group also has a leader. */
export const isServingState = (state: string): boolean => SERVING_STATES.includes(state)
