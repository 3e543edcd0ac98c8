import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { findBreaks, readReport, REPORT_FOLDER, updateReport } from './api-report.js'
import type { ApiReport } from './api-report.js'

const report = await readReport(REPORT_FOLDER)

/** Returns the committed report with another value at a path, whose parts are separated by spaces. Undefined removes the value. */
function changed (path: string, value: unknown): ApiReport {
  const copy = structuredClone(report)
  const names = path.split(' ')
  const last = names.pop() ?? ''
  const parent = names.reduce<object>((object, name) => Reflect.get(object, name) as object, copy)
  if (value === undefined) Reflect.deleteProperty(parent, last)
  else Reflect.set(parent, last, typeof value === 'function' ? value(Reflect.get(parent, last)) : value)
  return copy
}

const without = (item: string) => (list: string[]): string[] => list.filter(each => each !== item)
const plus = (item: unknown) => (list: unknown[]): unknown[] => [...list, item]

const CREATE = 'openapi paths /v1/tokens post'
const BODY = `${CREATE} requestBody content application/json schema`
const RESPONSE = `${CREATE} responses 201 content application/json schema`

describe('the comparison with the report', () => {
  it.each([
    ['commands watch', undefined, 'raftmesh watch was removed'],
    ['commands get arguments', plus('MORE'), 'raftmesh get takes other arguments'],
    ['commands lock flags ttl', undefined, 'raftmesh lock --ttl was removed'],
    ['commands lock flags try type', 'string', 'raftmesh lock --try changed from boolean to string'],
    ['commands keys flags limit least', 2, 'raftmesh keys --limit must now be at least 2'],
    ['commands start flags join short', undefined, 'raftmesh start --join lost its short form -j'],
    ['commands start flags join multiple', undefined, 'raftmesh start --join can no longer be repeated'],
    ['commands start flags join env', undefined, 'raftmesh start --join no longer reads RAFTMESH_JOIN'],
    ['variables', without('RAFTMESH_LOCK_TOKEN'), 'variable RAFTMESH_LOCK_TOKEN was removed'],
    ['metrics', without('raft_term (gauge)'), 'metric raft_term (gauge) was removed'],
    ['metrics', without('raft_term{namespace}'), 'metric raft_term{namespace} was removed'],
    ['routes', without('GET /ready'), 'route GET /ready was removed'],
    [CREATE, undefined, 'POST /v1/tokens was removed'],
    [`${CREATE} operationId`, 'other', 'POST /v1/tokens has another operationId'],
    [`${CREATE} parameters`, [], 'POST /v1/tokens parameters.query.ns was removed'],
    [`${CREATE} parameters 0 required`, true, 'POST /v1/tokens parameters.query.ns is now required'],
    [`${CREATE} responses 201`, undefined, 'POST /v1/tokens response 201 was removed'],
    [`${BODY} properties days`, undefined, 'POST /v1/tokens body.days was removed'],
    [`${BODY} properties days maximum`, 30, 'POST /v1/tokens body.days has a stricter maximum'],
    [`${BODY} properties days default`, 30, 'POST /v1/tokens body.days has another default'],
    [`${BODY} properties days type`, 'integer', 'POST /v1/tokens body.days no longer includes number'],
    [`${BODY} properties roles items properties role enum`, without('admin'), 'POST /v1/tokens body.roles[].role no longer includes "admin"'],
    [`${BODY} required`, plus('days'), 'POST /v1/tokens body.days is now required'],
    [`${RESPONSE} properties token`, undefined, 'POST /v1/tokens response 201.token was removed'],
    [`${RESPONSE} properties token type`, ['string', 'null'], 'POST /v1/tokens response 201.token can now be null'],
    [`${RESPONSE} required`, without('token'), 'POST /v1/tokens response 201.token can now be missing'],
    ['openapi components schemas Error properties error properties outcome', undefined, 'schema Error.error.outcome was removed']
  ])('finds a break in %s', (path, value, expected) => {
    expect(findBreaks(report, changed(path, value))).toEqual([expected])
  })

  it.each([
    ['commands invented', { arguments: [], flags: {} }],
    ['commands lock flags invented', { type: 'boolean' }],
    ['commands keys flags limit least', 0],
    ['variables', plus('RAFTMESH_INVENTED')],
    ['metrics', plus('raft_invented (gauge)')],
    ['openapi paths /v1/invented', { get: { operationId: 'getInvented', responses: {} } }],
    [`${CREATE} parameters`, plus({ name: 'invented', in: 'query', schema: { type: 'string' } })],
    [`${CREATE} responses 418`, {}],
    [`${BODY} properties invented`, { type: 'string' }],
    [`${BODY} properties days maximum`, undefined],
    [`${BODY} properties roles items properties role enum`, plus('invented')],
    [`${RESPONSE} properties invented`, { type: 'string' }],
    ['openapi components schemas Error properties error properties outcome enum', plus('invented')]
  ])('allows an addition to %s', (path, value) => {
    expect(findBreaks(report, changed(path, value))).toEqual([])
  })
})

describe('the update of the report', () => {
  it('records an addition, and then refuses to record its removal', async ({ onTestFinished }) => {
    const folder = await mkdtemp(join(tmpdir(), 'raftmesh-api-report-'))
    onTestFinished(async () => { await rm(folder, { recursive: true }) })
    await cp(REPORT_FOLDER, folder, { recursive: true })
    const larger = changed('types', (types: string) => types.replace('export interface Cluster ', 'export const invented: number;\n$&'))

    expect(await updateReport(folder, larger)).toEqual([])
    expect(await updateReport(folder, report)).toEqual(['export invented of raftmesh was removed'])
    expect(await readReport(folder)).toEqual(larger)
  })
})
