const DAY_MS = 24 * 3_600_000
const MAX_FORMATS = 1_000
/** Formats by time zone. Making one takes longer than a step of a job. */
const formats = new Map<string, Intl.DateTimeFormat>()

/** Returns by how many ms the clocks of a zone are ahead of UTC. */
export function offsetAt (timeZone: string, time: number): number {
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  if (formats.size < MAX_FORMATS) formats.set(timeZone, format)
  const [, sign, hours = '0', minutes = '0'] = /GMT(?:([+\u2212-])(\d+):(\d+))?/.exec(format.format(time)) ?? []
  return (sign === '+' || sign === undefined ? 1 : -1) * (60 * Number(hours) + Number(minutes)) * 60_000
}

/** Returns when the clocks of a zone first show a reading, or jump over it. `reading` is the time at which clocks show it in UTC. */
export function firstReached (timeZone: string, reading: number): number {
  const [before, after] = [offsetAt(timeZone, reading - DAY_MS), offsetAt(timeZone, reading + DAY_MS)]
  const offset = before === after ? before : [before, after].find(offset => offsetAt(timeZone, reading - offset) === offset)
  if (offset !== undefined) return reading - offset
  let [early, late] = [reading - after, reading - before]
  while (late - early > 1) {
    const middle = Math.floor((early + late) / 2)
    if (offsetAt(timeZone, middle) === before) early = middle
    else late = middle
  }
  return late
}
