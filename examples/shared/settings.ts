import { z } from 'zod'

/** Names of the settings that hold a secret. */
const SECRET = /_(KEY|SECRET|TOKEN)$/
const SECONDS_PER_UNIT: Record<string, number> = { ms: 0.001, s: 1, m: 60, h: 3_600 }
const DURATION_PART = /(\d+(?:\.\d+)?)(ms|s|m|h)/g

/** Setting with a duration, in seconds. It is written as a number of seconds, or with units: `500ms`, `120s`, `1m30s`. */
export const seconds = z.string().transform(text => {
  if (text.replace(DURATION_PART, '') !== '') return Number(text)
  return [...text.matchAll(DURATION_PART)].reduce((sum, [, amount, unit]) => sum + Number(amount) * SECONDS_PER_UNIT[unit], 0)
}).pipe(z.number('must be a duration such as 1.5, 500ms, 120s or 2m').positive())

/**
 * Reads the settings of a program from its environment variables. If one of them is missing or invalid, prints which and why, and ends the
 * program.
 */
export function readSettings<Shape extends z.ZodRawShape> (shape: Shape): z.infer<z.ZodObject<Shape>> {
  // An empty variable counts as missing, but a secret that is missing by mistake would protect nothing.
  const given = Object.fromEntries(Object.entries(process.env).filter(([, value]) => value !== ''))
  const result = z.object(shape).safeParse(given)
  if (!result.success) {
    console.error(`The environment variables of this program are wrong:\n${z.prettifyError(result.error)}`)
    process.exit(2)
  }
  for (const name of Object.keys(shape).filter(name => SECRET.test(name) && process.env[name]?.trim() === '')) {
    console.error(`The variable ${name} is empty, so it would protect nothing. Give it a value, or unset it if that is intended`)
    process.exit(2)
  }
  return result.data
}
