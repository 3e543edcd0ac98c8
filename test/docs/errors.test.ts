import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as errors from '../../src/errors.js'
import { errorResponse } from '../../src/addons/gateway/http-errors.js'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'

const text = page('reference/errors.md')

it('the table of errors has every class, with its base class, outcome and HTTP status', () => {
  const classes = Object.values(errors).filter(value => typeof value === 'function' && value.prototype instanceof errors.RaftMeshError) as Array<typeof errors.RaftMeshError>
  const expected = classes.map(Class => {
    const error = new Class('message')
    const base = Object.getPrototypeOf(Class) as typeof errors.RaftMeshError
    const { status } = errorResponse(error, unexpected => { throw unexpected })
    return [`\`${error.name}\``, base === errors.RaftMeshError ? '' : `\`${base.name}\``, error.outcome, String(status)]
  })
  expect(rowsOf(text, 'error').map(row => row.slice(0, 4)).sort()).toEqual(expected.sort())
})

it('the table of warnings has the codes in the sources', () => {
  const sources = readdirSync(`${root}src`, { recursive: true, encoding: 'utf8' }).filter(name => name.endsWith('.ts'))
  const codes = sources.flatMap(name => {
    // Variables have the same prefix, and the command line has them in properties.
    const pattern = name.startsWith('cli') ? /warnOnce\('(RAFTMESH_\w+)'/g : /(?:warnOnce\(|emitWarning\((?:.*\+\n)*.*, |: )'(RAFTMESH_\w+)'/g
    return [...readFileSync(`${root}src/${name}`, 'utf8').matchAll(pattern)].map(([, code]) => code)
  })
  expect(rowsOf(text, 'code').flatMap(([code]) => namesIn(code)).sort()).toEqual([...new Set(codes)].sort())
})

it('the table of phases has those that formation and members report', () => {
  const files = readdirSync(`${root}src`, { recursive: true, encoding: 'utf8' }).filter(name => /^(formation|member).*\.ts$/.test(name))
  const sources = files.map(name => readFileSync(`${root}src/${name}`, 'utf8')).join('\n')
  const ofFormation = /type FormationPhase = (.*)/.exec(sources)?.[1].match(/\w+/g) ?? []
  const ofMembers = [...sources.matchAll(/(?:report|formation\.emit)\((?:\{ phase: )?'(\w+)',/g)].map(([, phase]) => phase)
  expect(rowsOf(text, '`phase`').flatMap(([phases]) => namesIn(phases)).sort()).toEqual([...new Set([...ofFormation, ...ofMembers])].sort())
})
