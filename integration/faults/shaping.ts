import type { Trouble } from './network.js'

/** Features of `tc` with this kernel. `netem` can do everything. Without it, a filter drops packets and a token bucket limits bandwidth. */
export interface Tools { readonly netem: boolean, readonly filter: boolean, readonly bucket: boolean }

/** Combined effects of all current faults on one node or client. */
export interface Sum { readonly delayMs: number, readonly loss: number, readonly overtaking: number, readonly kbit: number }

export function sumOf (troubles: Iterable<Trouble>): Sum {
  let [delayMs, arriving, overtaking, kbit] = [0, 1, 0, Infinity]
  for (const trouble of troubles) {
    delayMs += trouble.delayMs ?? 0
    arriving *= 1 - (trouble.loss ?? 0)
    overtaking = Math.max(overtaking, trouble.overtaking ?? 0)
    kbit = Math.min(kbit, trouble.kbit ?? Infinity)
  }
  return { delayMs, loss: 1 - arriving, overtaking, kbit }
}

/** Returns commands for `tc -batch` that change a device from one state to another. Deleting a missing rule would fail. */
export function shaping (tools: Tools, device: string, before: Sum, after: Sum): string[] {
  if (tools.netem) return change('qdisc', `dev ${device} root`, netem(before), netem(after))
  return [
    ...change('qdisc', `dev ${device} root`, bucket(before), bucket(after)),
    ...change('filter', `dev ${device} egress pref 1`, filter(before), filter(after))
  ]
}

/** Returns the command that prepares a device for filters. It must run once for each device. */
export const hooks = (tools: Tools, device: string): string[] => tools.netem || !tools.filter ? [] : [`qdisc add dev ${device} clsact`]

function change (object: 'qdisc' | 'filter', where: string, before: string | undefined, after: string | undefined): string[] {
  if (before === after) return []
  // Replacing a filter without its handle would add a second one.
  const gone = before === undefined ? [] : [`${object} del ${where}`]
  return after === undefined ? gone : [...gone, `${object} add ${where} ${after}`]
}

function netem ({ delayMs, loss, overtaking, kbit }: Sum): string | undefined {
  const parts = [
    ...(delayMs > 0 ? [`delay ${delayMs}ms`] : []),
    ...(loss > 0 ? [`loss ${percent(loss)}`] : []),
    ...(overtaking > 0 && delayMs > 0 ? [`reorder ${percent(overtaking)}`] : []),
    ...(kbit < Infinity ? [`rate ${kbit}kbit`] : [])
  ]
  return parts.length === 0 ? undefined : `netem ${parts.join(' ')}`
}

/** Packets that wait longer than the latency are dropped, like in front of a slow link. */
const bucket = ({ kbit }: Sum): string | undefined => kbit === Infinity ? undefined : `tbf rate ${kbit}kbit burst 8kb latency 400ms`

const LOAD_RANDOM = `32 0 0 ${0xfffff000 + 56}`
const RETURN = (verdict: number): string => `6 0 0 ${verdict}`
const [DROP, CONTINUE] = [2, 0xffffffff]

/** Drops random packets: those for which a random word is not below the mark. Classic BPF needs no compiler and no privileges. */
function filter ({ loss }: Sum): string | undefined {
  if (loss === 0) return undefined
  const mark = Math.min(0xffffffff, Math.floor((1 - loss) * 2 ** 32))
  const program = [LOAD_RANDOM, `53 0 1 ${mark}`, RETURN(DROP), RETURN(CONTINUE)]
  return `bpf direct-action bytecode "${program.length},${program.join(',')}"`
}

const percent = (part: number): string => `${(part * 100).toFixed(3)}%`
