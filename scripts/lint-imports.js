// @ts-check
// A plugin for oxlint: every file of src/ has a room in rooms.js, and its imports point one way.
import { dirname, posix, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { common, fences, layers } from './rooms.js'

const SOURCES = `${dirname(dirname(fileURLToPath(import.meta.url)))}/src`
const order = Object.keys(layers)
const innermostFirst = order.toSorted((a, b) => b.length - a.length)

/** Returns the layer of a file, and the position of its room there. The position is -1 if the file has no room. */
function placeOf (/** @type {string} */ file) {
  const layer = innermostFirst.find(layer => `${file}/`.startsWith(`${layer}/`)) ?? ''
  const rooms = layers[layer]?.rooms ?? (layer in layers ? ['.'] : [])
  const rest = file.slice(layer.length + 1)
  return { layer, room: rooms.indexOf(rooms.includes(rest) ? rest : posix.dirname(rest)) }
}

/**
 * Returns why a file may not have an import, or undefined if it may.
 *
 * @param {string} file - relative to src/
 * @param {string} specifier - as written in the import
 */
export function objectionTo (file, specifier) {
  const isRelative = specifier.startsWith('.')
  const imported = posix.join(posix.dirname(file), specifier).replace(/\.js$/, '.ts')
  const [from, to] = [placeOf(file), placeOf(imported)]
  if (from.layer === 'raft' && (!isRelative || to.layer !== 'raft')) return 'the core imports nothing from outside itself'
  if (!isRelative) return undefined
  const fence = fences.find(({ path, only }) => imported.startsWith(path) && !only.some(allowed => file.startsWith(allowed)))
  if (fence !== undefined) return fence.why
  if (from.layer === to.layer) return to.room > from.room ? 'its room is above this one' : undefined
  const isUsed = [...common, ...layers[from.layer]?.uses ?? order].includes(to.layer)
  const isBelow = order.indexOf(to.layer) < order.indexOf(from.layer)
  return isUsed && isBelow ? undefined : `${from.layer} does not use ${to.layer}`
}

/** @typedef {{ source?: { value?: unknown } | null }} Import */
/** @typedef {{ filename: string, report: (problem: { node: object, message: string }) => void }} Context */

export default {
  meta: { name: 'raftmesh' },
  rules: {
    'one-way-imports': {
      create (/** @type {Context} */ context) {
        const file = relative(SOURCES, context.filename).replaceAll(sep, '/')
        const check = (/** @type {Import} */ node) => {
          const specifier = node.source?.value
          const objection = typeof specifier === 'string' ? objectionTo(file, specifier) : undefined
          if (objection !== undefined) context.report({ node, message: `Do not import ${specifier}: ${objection}. See scripts/rooms.js.` })
        }
        return {
          Program (/** @type {object} */ node) {
            if (placeOf(file).room === -1) context.report({ node, message: 'This file has no room: add its folder to scripts/rooms.js.' })
          },
          ImportDeclaration: check,
          ImportExpression: check,
          ExportAllDeclaration: check,
          ExportNamedDeclaration: check
        }
      }
    }
  }
}
