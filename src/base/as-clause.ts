/** Returns a message in the form that it has within another sentence. */
export const asClause = (sentence: string): string => sentence.charAt(0).toLowerCase() + sentence.slice(1)
